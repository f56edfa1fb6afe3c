#!/usr/bin/env bash
# The `denobridge` command of the Linux and macOS packages. The executable replaces this process, so no signal needs forwarding.
#
# This is a Bash script because dash removes variables such as TF_VAR_my-name from the environment.

# Prints the real path of the package. `readlink -f` requires macOS 12.3.
package_dir() {
  local file=$0
  local CDPATH=

  while true; do
    if [[ $file == */* ]]; then
      cd -P -- "${file%/*}/" || return
    fi

    file=./${file##*/}
    [[ -L $file ]] || break
    file=$(readlink "$file") || return
  done

  pwd -P
}

# Prints the path of Deno's executable, or nothing if the optional dependency is not installed.
find_deno() {
  local dir=$1
  local deno

  # Package managers put a dependency into the package, or into one of the node_modules folders that contain the package.
  while true; do
    deno="$dir/node_modules/%DENO_PACKAGE%/deno"
    if [[ -x $deno ]]; then
      printf '%s\n' "$deno"
      return
    fi

    [[ $dir == */node_modules/* ]] || return 0
    dir=${dir%/node_modules/*}
  done
}

denobridge_package=$(package_dir) || exit
denobridge_deno=$(find_deno "$denobridge_package")

if [[ -n $denobridge_deno ]]; then
  export DENOBRIDGE_BUNDLED_DENO=$denobridge_deno
fi

exec "$denobridge_package/bin/denobridge" "$@"
