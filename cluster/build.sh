# Builds the program for cluster/start, and says how far the build is. Sourced after lib.sh, not run.
# shellcheck shell=bash disable=SC2154 # root and configuration come from the sourcing script

# The minutes that a first build takes: its CPU seconds over the cores, but no less than its longest chain of modules. The seconds are
# those of an AMD EPYC.
first_build_minutes() { # configuration
  local work=1500 chain=700 seconds
  [ "$1" = release ] || work=700 chain=180
  seconds=$((work * 6 / 5 / $(core_count)))
  echo $((((seconds > chain ? seconds : chain) + 59) / 60))
}

# The percentage of the lines of code, those of the dependencies included, whose file has been compiled. SwiftPM's own count of steps
# grows during a build, and treats the largest module like the smallest.
percent_compiled() {
  local list source lines compiled=0 all=0
  for list in "$root"/.build/*/"$configuration"/*.build/sources; do
    [ -f "$list" ] || continue
    while IFS=: read -r source lines; do
      all=$((all + lines))
      [ ! -f "${list%sources}$source.o" ] || compiled=$((compiled + lines))
    done < <(LC_ALL=C xargs -r grep -Hcv '^ *//' <"$list" 2>/dev/null | sed 's|.*/||')
  done
  echo $((all == 0 ? 0 : compiled * 100 / all))
}

# Prints a line every 20 seconds, and the build's own output only if it fails.
build_with_progress() {
  local log builder options=(--product apus) status=0 began=$SECONDS said=$SECONDS is_first='' at_start percent line
  [ "$configuration" = release ] || options+=(--debug)
  if [ -x "$root/.build/$configuration/apus" ]; then
    echo "building what has changed"
  else
    is_first=yes at_start=$(percent_compiled)
    echo "building: the first $configuration build takes about $(first_build_minutes "$configuration") minutes on $(core_count) idle cores"
    [ "$configuration" = debug ] || echo "for a first look, cluster/start --debug takes about $(first_build_minutes debug)"
  fi
  log=$(mktemp)
  "$root/tools/build" "${options[@]}" >"$log" 2>&1 &
  builder=$!
  while runs $builder; do
    sleep 0.5
    [ $((SECONDS - said)) -ge 20 ] || continue
    said=$SECONDS
    line=$(printf '%2d:%02d' $(((said - began) / 60)) $(((said - began) % 60)))
    if [ -z "$is_first" ]; then
      line+="  last step: $(tail -n 1 "$log" | sed 's/^\[[0-9/]*\] //' | cut -c 1-100)"
    else
      percent=$(percent_compiled)
      line+="  $percent % of the code is compiled"
      # The pace of the first modules says little.
      [ $((percent - at_start)) -lt 20 ] || line+=", about $(((said - began) * (100 - percent) / (percent - at_start) / 60 + 1)) min to go"
    fi
    echo "  $line"
  done
  wait $builder || { status=$?; tail -30 "$log" >&2; }
  rm -f "$log"
  return $status
}
