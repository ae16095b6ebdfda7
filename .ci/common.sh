# What .ci/run, .ci/full and .ci/slowest share. They read this file in the root of the project.
export RUST_BACKTRACE=1
target="${CARGO_TARGET_DIR:-target}"
# A working checkout has an incremental build to reuse. A fresh one builds nothing twice, so it saves that cost.
[ -n "$(ls -A "$target/debug/incremental" 2>/dev/null)" ] || export CARGO_INCREMENTAL=0
step() { printf '\n== [%d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; "$@"; }

# The README's command, so that what it promises is what is tested. It has no quotes, and is used word by word.
tests="cargo test --workspace --features scenarios/mutants"

# Runs a command of cargo whose tests print their times.
timed() {
  local host
  host="$(rustc -vV | sed -n 's/^host: //p' | tr 'a-z-' 'A-Z_')"
  # Cargo splits this variable at blanks, and looks for a relative path from the folder in which it was started.
  env "CARGO_TARGET_${host}_RUNNER=.ci/timer" "$@"
}
# Writes the time of each test in a log to a table, and prints the top of it.
list_slowest() {
  local table="$target/test-times.tsv"
  sed -nE 's/^test ([^ ]+) .*\.\.\. [a-zA-Z]+ <([0-9.]+)s>$/\2\t\1/p' "$1" | sort -rn >"$table"
  [ -s "$table" ] || { echo "no test has printed its time"; return 1; }
  printf '\n== the slowest tests, in seconds; %s has all\n' "$table"
  head -n 15 "$table"
}

# The tests of the long tier that every change must pass: the catalogue, and the promise that released words keep working.
first_level=(
  every_built_in_scenario_comes_out_as_it_expects files_of_the_catalogue_load released_words_keep_their_keys
)

# Whether cargo has a command. Most toolchains bring these; a bare one gets them only where nobody else
# uses the machine.
has() {
  cargo "$1" --version >/dev/null 2>&1 && return
  if [ -n "${CI:-}" ]; then rustup component add "$2"; else
    skipped "cargo $1 (rustup component add $2)"
    return 1
  fi
}
# Whether a program is there. Continuous integration installs the package that has it, if it can.
updated=
there() {
  command -v "$1" >/dev/null && return
  [ -n "${CI:-}" ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || return
  [ -n "$updated" ] || apt-get update -qq || return
  updated=yes
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "${@:2}" >/dev/null && command -v "$1" >/dev/null
}

# Steps that leave a core idle run beside others; `finish` shows what they wrote, and fails if one did.
logs="$(mktemp -d)"
begun=()
stop() {
  local job
  for job in "${begun[@]}"; do kill -- "-${job%:*}" 2>/dev/null || true; done
  wait
  rm -rf "$logs"
}
trap stop EXIT
# The last lines name everything that was not checked.
skipped() { echo "skipped: $*" | tee -a "$logs/skipped"; }
beside() {
  # In a process group of its own, so that the failure of another step can stop it.
  set -m
  "$1" </dev/null >"$logs/$1" 2>&1 &
  begun+=("$!:$1")
  set +m
}
finish() {
  local job failed=0
  for job in "${begun[@]}"; do
    wait "${job%:*}" || { failed=1; echo "failed: ${job#*:}" >>"$logs/${job#*:}"; }
    cat "$logs/${job#*:}"
  done
  begun=()
  return "$failed"
}

summary() {
  printf '\n== summary, after %d:%02d\n' $((SECONDS / 60)) $((SECONDS % 60))
  cat "$logs/skipped" 2>/dev/null || true
  echo "all other checks passed"
}
