# The toolchains that Weir needs in newer versions than Debian has. ./dev sources this file.

# Columns: name, title, oldest version, where to get it.
toolchain_table() {
  cat <<TEXT
gcc     GCC      16     as g++ or g++-16, from https://gcc.gnu.org/ or conda-forge (gxx)
cmake   CMake    4.4    from https://cmake.org/download/ or conda-forge (cmake)
python  Python   $python_version   as python$python_version, from https://www.python.org/downloads/ or conda-forge (python)
node    Node.js  26     with npm, from https://nodejs.org/ or conda-forge (nodejs)
java    Java     25     as a JDK, from https://adoptium.net/ or conda-forge (openjdk)
maven   Maven    3.10   from https://maven.apache.org/
go      Go       1.27   from https://go.dev/dl/
rust    Rust     1.100  from https://rustup.rs/
TEXT
}

# installed_version NAME: prints the version of the toolchain in PATH, or nothing.
installed_version() {
  case "$1" in
    gcc) "$(cmake/find-gcc || echo g++)" -dumpfullversion ;;
    cmake) cmake --version ;;
    python) "python$python_version" --version ;;
    node) command -v npm >/dev/null && node --version ;;
    java) javac -version ;;
    maven) mvn --version ;;
    go) go version ;;
    rust) cargo --version ;;
  esac 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)*' | sed -n 1p || true
}

# need_toolchains PACKAGE...: checks those of the form toolchain:NAME, and fails with one message that lists all missing ones.
need_toolchains() {
  local name title oldest source found missing=""
  while read -r name title oldest source; do
    [[ " $* " == *" toolchain:$name "* ]] || continue
    found="$(installed_version "$name" </dev/null)"
    printf '%s\n' "$oldest" "$found" | sort --version-sort --check=quiet ||
      missing+=$'\n'"  $title $oldest (found: ${found:-none}), $source"
  done < <(toolchain_table)
  [[ -z "$missing" ]] || die "install these toolchains, add them to PATH, and try again (docs/installation.md has a command):$missing"
}
