# What the cluster scripts share. Sourced, not run.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

die() { # message [hint]
  echo "error: $1" >&2
  [ $# -gt 1 ] && echo "hint: $2" >&2
  exit 1
}

# Options that every script knows; fills dir and leaves the rest in rest[].
dir="$root/.apus"
rest=()
parse_dir() {
  while [ $# -gt 0 ]; do
    case "$1" in
      --dir) [ $# -gt 1 ] || die "--dir needs a directory"; dir=$(realpath -m "$2"); shift 2 ;;
      --dir=*) dir=$(realpath -m "${1#--dir=}"); shift ;;
      *) rest+=("$1"); shift ;;
    esac
  done
}

# The cluster's own description: the greatest number of a node (nodes), those that it began with (founders), those that have
# left for good (gone), sql_port, cluster, secure, whether its nodes have a Redis port (redis), and the build that it runs (configuration).
configuration=release
load_cluster() {
  [ -f "$dir/cluster.conf" ] || die "there is no cluster in $dir" "cluster/start makes one"
  # shellcheck disable=SC1091
  . "$dir/cluster.conf"
  log_in
}

# In a secure cluster the scripts log in as the superuser, by its certificate.
log_in() {
  [ -z "${secure:-}" ] || export PGUSER=apus PGDATABASE=apus PGSSLMODE=verify-full PGSSLROOTCERT="$dir/certs/ca.crt" \
    PGSSLCERT="$dir/certs/client.apus.crt" PGSSLKEY="$dir/certs/client.apus.key"
}

# What log_in has set, and the port of a running node, as a connection string of libpq.
connection_string() {
  local name variable value
  printf 'host=127.0.0.1 port=%s' "$(sql_port_of "$(running_node)")"
  [ -n "${secure:-}" ] || return 0
  printf ' dbname=%s' "$PGDATABASE"
  for name in user sslmode sslrootcert sslcert sslkey; do
    variable=PG${name^^}
    value=${!variable//\\/\\\\}
    printf " %s='%s'" "$name" "${value//\'/\\\'}"
  done
}

# The first node that runs; the last one where none does.
running_node() {
  local number
  for number in $(numbers); do [ -z "$(pid_of "$number")" ] || break; done
  echo "$number"
}

# The authority, and the superuser's password and certificate.
make_secrets() {
  local password
  [ -f "$dir/certs/ca.crt" ] || "$(apus_binary)" cert authority --dir "$dir/certs" >/dev/null
  "$(apus_binary)" cert client apus --dir "$dir/certs" >/dev/null
  password=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
  (umask 077 && echo "$password" >"$dir/certs/password")
}

# The port at which a new node asks a member to let it in.
join_port_of() { if [ -n "${secure:-}" ]; then rpc_port_of "$1"; else sql_port_of "$1"; fi; }

save_cluster() {
  printf 'nodes=%s\nfounders=%s\ngone="%s"\nsql_port=%s\ncluster=%s\nsecure=%s\nredis=%s\nconfiguration=%s\n' \
    "$nodes" "${founders:-$nodes}" "${gone:-}" "$sql_port" "$cluster" "${secure:-}" "${redis:-}" "$configuration" >"$dir/cluster.conf.new"
  mv "$dir/cluster.conf.new" "$dir/cluster.conf"
}

# The numbers of the nodes that there are.
numbers() {
  local number
  for number in $(seq 1 "$nodes"); do
    case " ${gone:-} " in *" $number "*) ;; *) echo "$number" ;; esac
  done
}

# A node has left for good: its process ends, and its data goes.
forget_node() { # number
  stop_node "$1" 10
  rm -rf "$dir/node$1"
  gone="${gone:+$gone }$1"
  save_cluster
}

# Writes the settings of a node; each argument behind its place is a line of its own.
write_settings() { # number cloud region zone [line…]
  local number=$1 cloud=$2 region=$3 zone=$4
  shift 4
  mkdir -p "$dir/node$number"
  cat >"$dir/node$number/apus.yaml" <<YAML
# Written by the scripts in cluster/; cluster/node.yaml explains every setting.
node: $number
cloud: $cloud
region: $region
zone: $zone
data_directory: "$dir/node$number"
sql_port: $(sql_port_of "$number")
rpc_port: $(rpc_port_of "$number")
http_port: $(http_port_of "$number")
loops: ${want_loops:-$(loops_per_node)}
YAML
  if [ -n "${secure:-}" ]; then
    [ -f "$dir/certs/node$number/node.crt" ] ||
      "$(apus_binary)" cert node "$number" --cluster "$cluster" --dir "$dir/certs" --out "$dir/certs/node$number" >/dev/null
    set -- "$@" "certificates: \"$dir/certs/node$number\"" "admin_password_file: \"$dir/certs/password\""
  fi
  printf '%s\n' "$@" >>"$dir/node$number/apus.yaml"
}

# The machine's cores, or those of its container.
core_count() {
  local cores quota period
  cores=$(nproc)
  read -r quota period <<<"$(cd /sys/fs/cgroup 2>/dev/null && cat cpu.max cpu/cpu.cfs_{quota,period}_us 2>/dev/null | xargs)"
  if [[ $quota =~ ^[0-9]+$ ]] && [ $((quota / period)) -lt "$cores" ]; then cores=$((quota / period)); fi
  echo $((cores < 1 ? 1 : cores))
}

# The nodes share the cores.
loops_per_node() {
  local cores=$(($(core_count) / nodes))
  echo $((cores < 1 ? 1 : cores > 64 ? 64 : cores))
}

apus_binary() { echo "${APUS_BINARY:-$root/.build/$configuration/apus}"; }

# The program of the cluster in $dir. Without a cluster it is the optimized one, if that is built.
current_binary() (
  if [ -f "$dir/cluster.conf" ]; then load_cluster; elif [ ! -x "$(apus_binary)" ]; then configuration=debug; fi
  [ -x "$(apus_binary)" ] || die "there is no $(apus_binary)" "cluster/start --debug builds the program"
  apus_binary
)

sql_port_of() { echo $((sql_port + $1 - 1)); }
kv_port_of() { echo $((sql_port + 1000 + $1 - 1)); }
rpc_port_of() { echo $((sql_port + 2000 + $1 - 1)); }
http_port_of() { echo $((sql_port + 3000 + $1 - 1)); }
api_port_of() { echo $((sql_port + 4000 + $1 - 1)); }

# The process id of a node if it runs, else nothing. A pid file of a dead process counts for nothing, nor does one whose
# number another program has now.
pid_of() {
  local file="$dir/node$1/apus.pid" pid
  [ -f "$file" ] || return 0
  pid=$(cat "$file" 2>/dev/null) || return 0
  [ -n "$pid" ] && [ -r "/proc/$pid/cmdline" ] || return 0
  [[ "$(tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline")" == *"node$1/apus.yaml"* ]] && echo "$pid"
  return 0
}

start_node() { # number
  local number=$1 home="$dir/node$1" pid swift
  pid=$(pid_of "$number")
  [ -n "$pid" ] && return 0
  # One that was just killed has lost its command line, and may not have ended yet.
  pid=$(cat "$home/apus.pid" 2>/dev/null) || true
  while [ -n "$pid" ] && grep -qs '^apus' "/proc/$pid/comm" && ! grep -qs . "/proc/$pid/cmdline" && runs "$pid"; do sleep 0.02; done
  mkdir -p "$home"
  # The program has Swift's runtime in it, which prints the backtrace of a crash only if it finds the toolchain.
  if swift=$(command -v swift); then export SWIFT_ROOT=${SWIFT_ROOT:-$(dirname "$(dirname "$(realpath "$swift")")")}; fi
  if [ -f "$dir/encryption.key" ] && ! grep -q '^encryption_key:' "$home/apus.yaml"; then
    # An editor may have left the last line without its end.
    printf '\nencryption_key: "%s"\n' "$dir/encryption.key" >>"$home/apus.yaml"
  fi
  # Not in the node's file: an older program, to which an upgrade may go back, would refuse the setting there.
  local APUS_KV_PORT=0
  [ -z "${redis:-}" ] || APUS_KV_PORT=$(kv_port_of "$number")
  export APUS_KV_PORT
  if [ -f "$dir/jwt.secret" ]; then
    local -x APUS_API_PORT APUS_JWT_KEYS=${APUS_JWT_KEYS:-$dir/jwt.secret}
    APUS_API_PORT=$(api_port_of "$number")
  fi
  # A session of its own: the nodes outlive the terminal.
  setsid "$(apus_binary)" start --config "$home/apus.yaml" >>"$home/apus.log" 2>&1 </dev/null &
  pid=$!
  echo $pid >"$home/apus.pid"
  # Until it has become the program it is this script still, which pid_of does not know.
  while runs $pid && [ -z "$(pid_of "$number")" ]; do sleep 0.01; done
}

# Waits until a node answers SQL; fails when its process has ended or the time is over, and with 3 where the cluster does not
# know the node any more. It also fails when one of the other nodes has ended, which this one may be waiting for.
wait_ready() { # number seconds [other...]
  local number=$1 deadline=$((SECONDS + $2)) url page node
  url=("http://127.0.0.1:$(http_port_of "$1")/readyz")
  # Only a client that has logged in hears why a node is not ready.
  [ -z "${secure:-}" ] || url=(--cacert "$PGSSLROOTCERT" --cert "$PGSSLCERT" --key "$PGSSLKEY" "https${url[0]#http}")
  while page=$(curl -s -m 2 -w '\n%{http_code}' "${url[@]}" 2>/dev/null) || true; [ "${page##*$'\n'}" != 200 ]; do
    case $page in *"node $number was decommissioned"*) return 3 ;; esac
    for node in "$number" "${@:3}"; do
      [ -z "$(pid_of "$node")" ] || continue
      echo "error: node $node ended; the end of $dir/node$node/apus.log:" >&2
      tail -5 "$dir/node$node/apus.log" >&2
      return 1
    done
    if [ $SECONDS -ge $deadline ]; then
      echo "error: node $number is not ready after $2 s: $(curl -s -m 2 "${url[@]}" | tr '\n' ' ')" >&2
      echo "hint: see $dir/node$number/apus.log" >&2
      return 1
    fi
    sleep 0.05
  done
}

# Whether a process still runs; one that ended and was not collected by its parent does not.
runs() { # pid
  local state
  state=$(sed 's/^.*) //; s/ .*//' "/proc/$1/stat" 2>/dev/null) || return 1
  # The first thread of a killed process is a zombie while others still hold its ports and the lock of its folder.
  local threads=("/proc/$1/task/"*)
  [ -n "$state" ] && { [ "$state" != Z ] || [ ${#threads[@]} -gt 1 ]; }
}

# Ends a node: TERM, and KILL if it does not follow within the seconds given.
stop_node() { # number seconds
  local pid deadline=$((SECONDS + $2))
  pid=$(pid_of "$1")
  if [ -n "$pid" ]; then
    kill -TERM "$pid" 2>/dev/null || true
    while runs "$pid" && [ $SECONDS -lt $deadline ]; do sleep 0.05; done
    if runs "$pid"; then
      echo "node $1 did not stop within $2 s and is killed (what it acknowledged is safe)" >&2
      kill -KILL "$pid" 2>/dev/null || true
      while runs "$pid"; do sleep 0.02; done
    fi
  fi
  rm -f "$dir/node$1/apus.pid"
}
