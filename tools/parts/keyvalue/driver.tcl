# usage: tclsh driver.tcl PORT SECONDS UNIT [SKIPPED_TEST…]
# Runs one of Redis's test files against an external server, from the directory that holds `tests`. It prints a line for each
# test, with tabs between: "result", the name, "passed" or "failed", the message, the number of commands, and then
# "+NAME" for each command that the test has sent and "-TEXT" for each error that it has got.

set skipped [lassign $argv server_port reply_seconds unit]
set argv [list --host 127.0.0.1 --port $server_port --durable --ignore-encoding --ignore-digest --no-latency \
  --tags {-needs:debug -needs:repl -needs:save -slow}]
# The end of this file would start Redis's own runner, which neither survives a hang nor tells why a test has failed.
set helper [read [open tests/test_helper.tcl]]
eval [string range $helper 0 [string last "\nif \{\$::client\}" $helper]]
set ::test_server_fd stdout
fconfigure stdout -buffering line -encoding utf-8

namespace eval driver {
  variable seen {} commands 0 failure {} occurrences {}
  # These settings choose how Redis stores its data. Like --ignore-encoding, the driver does not ask a server to have them.
  variable storage {-max-(ziplist|listpack|intset)-|^list-compress-depth$|^stream-node-max-|^save$}
}

proc driver::report {name outcome message} {
  set fields [list result $name $outcome [string range $message 0 600] $driver::commands {*}[dict keys $driver::seen]]
  puts [join [lmap field $fields {regsub -all {[[:cntrl:]]} $field " "}] \t]
}

proc send_data_packet {fd status data {elapsed 0}} {
  if {$status eq "ok"} {set driver::failure passed}
  if {$status ne "err"} return
  set driver::failure $data
  if {$::cur_test eq ""} {driver::report "(between tests)" failed $data}
}

# A failed test leaves blocked clients, open transactions and unread replies, which would fail later tests.
proc driver::recover {known} {
  foreach id [array names ::redis::fd] {
    if {$id ni $known} {::redis::redisHandle$id close}
  }
  set server [lindex $::servers end]
  catch {[dict get $server client] close}
  lset ::servers end [dict remove $server client]
  reconnect
}

rename test driver::test
proc test {name args} {
  dict incr driver::occurrences $name
  set count [dict get $driver::occurrences $name]
  set title [expr {$count > 1 ? "$name #$count" : $name}]
  if {$title in $::skipped} return
  set known [array names ::redis::fd]
  lassign {{} 0 {}} driver::seen driver::commands driver::failure
  # Both servers get the same random commands.
  expr {srand([zlib crc32 $title] % 1000000 + 1)}
  uplevel 1 [list driver::test $name {*}$args]
  set outcome $driver::failure
  set driver::failure {}
  if {$outcome eq "passed"} {
    driver::report $title passed ""
  } elseif {$outcome ne ""} {
    driver::report $title failed [join [lrange [split $outcome \n] 1 end]]
    driver::recover $known
  }
}

rename ::redis::__dispatch__ driver::dispatch
proc ::redis::__dispatch__ {id method args} {
  set name [string tolower $method]
  lassign [string tolower [lrange $args 0 1]] verb setting
  set is_optional [expr {$name eq "config" && [regexp -- $driver::storage $setting]}]
  # Redis's `test` writes its name to the server's log.
  if {"$name $verb" eq "debug log"} return
  if {$is_optional} {
    set seen $driver::seen
    if {[catch {driver::dispatch $id $method {*}$args} reply] || $reply eq ""} {
      set reply [expr {$verb eq "get" ? [list $setting 0] : "OK"}]
    }
    set driver::seen $seen
    return $reply
  }
  if {[info commands ::redis::__method__$method] eq ""} {
    incr driver::commands [expr {1 + [llength $args] / 100}]
    if {$name eq "config"} {set name [string trim "$name $verb $setting"]}
    if {$name in {client object script}} {append name " $verb"}
    dict set driver::seen +$name {}
  }
  # The tests take for granted that this command blocks before another connection's next one runs.
  if {$name eq "xreadgroup" && $::redis::deferred($id) && [lindex $args end] eq ">"} {
    driver::dispatch $id $method {*}$args
    catch wait_for_blocked_client
    return
  }
  tailcall driver::dispatch $id $method {*}$args
}

rename ::redis::redis_read_reply ::redis::unguarded_read_reply
proc ::redis::redis_read_reply {id fd} {
  if {[chan pending input $fd] == 0} {
    set timer [after [expr {int($::reply_seconds * 1000)}] {set driver::is_readable 0}]
    fileevent $fd readable {set driver::is_readable 1}
    vwait driver::is_readable
    fileevent $fd readable {}
    after cancel $timer
    if {!$driver::is_readable} {error "assertion:no reply within $::reply_seconds s"}
  }
  if {[catch {unguarded_read_reply $id $fd} reply]} {
    dict set driver::seen -[string range $reply 0 200] {}
    return -code error $reply
  }
  if {$::redis::readraw($id) && [string match -* $reply]} {dict set driver::seen [string range $reply 0 200] {}}
  return $reply
}

if {$unit eq "unit/pubsubshard"} {
  # Redis leaves out this whole file for an external server, although only its second part needs a replica.
  set text [read [open tests/$unit.tcl]]
  set ::curfile tests/$unit.tcl
  eval [string map {external:skip ""} [string range $text 0 [string first "\nstart_server" $text]]]
} else {
  execute_test_file $unit
}
