#!/usr/bin/env bash
# The script of the GitHub action. action.yml describes the inputs. It must run in Git Bash, and in the Bash 3.2 of macOS.
set -euo pipefail

# fail MESSAGE HINT
fail() {
  printf '::error::%s\nhint: %s\n' "$1" "$2" >&2
  exit 1
}

# convert_path --unix|--windows PATH: converts between the paths of Git Bash and those of a Windows runner.
convert_path() {
  if [[ $RUNNER_OS == Windows ]]; then
    cygpath "$1" "$2"
  else
    printf '%s\n' "$2"
  fi
}

select_platform() {
  case $RUNNER_OS/$RUNNER_ARCH in
    Linux/X64) echo linux-amd64 ;;
    Linux/ARM64) echo linux-arm64 ;;
    macOS/X64) echo darwin-amd64 ;;
    macOS/ARM64) echo darwin-arm64 ;;
    Windows/X64) echo windows-amd64 ;;
    *) fail "denobridge has no release for $RUNNER_OS $RUNNER_ARCH" "use another runner, or build denobridge from source" ;;
  esac
}

select_version() {
  local version=${INPUT_VERSION#v}
  if [[ -z $version ]]; then
    version=$(awk -F '"' '/^version = / { print $2; exit }' < "$GITHUB_ACTION_PATH/Cargo.toml")
  fi

  local pattern='^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$'
  [[ $version =~ $pattern ]] || fail "invalid version \"$version\"" "set the version input to an exact version, such as 1.2.3"

  echo "$version"
}

# select_release VERSION
select_release() {
  # Inside another composite action, ACTION_REPOSITORY names that one. The runner's folder names this one.
  local pattern='[/\\]_actions[/\\]([^/\\]+)[/\\]([^/\\]+)[/\\]'
  if [[ $GITHUB_ACTION_PATH =~ $pattern ]]; then
    ACTION_REPOSITORY=${BASH_REMATCH[1]}/${BASH_REMATCH[2]}
  fi

  if [[ -n $INPUT_RELEASE && -f $INPUT_RELEASE/cli/SHA256SUMS ]]; then
    printf '%s\n' "${INPUT_RELEASE%/}/cli"
  elif [[ -n $INPUT_RELEASE ]]; then
    printf '%s\n' "${INPUT_RELEASE%/}"
  elif [[ -n $ACTION_REPOSITORY ]]; then
    echo "$GITHUB_SERVER_URL/$ACTION_REPOSITORY/releases/download/v$1"
  else
    fail "a local action has no repository to download from" "set the release input to a URL or folder"
  fi
}

# fetch RELEASE NAME DESTINATION
fetch() {
  local source=$1/$2
  local hint="check that the release is published and has this version"

  if [[ $source != *://* ]]; then
    cp -- "$(convert_path --unix "$source")" "$3" || fail "failed to read $source" "$hint"
    return
  fi

  local allowed='^(https://|http://(127\.0\.0\.1|localhost)(:[0-9]+)?/)'
  [[ $source =~ $allowed ]] || fail "the release URL does not use HTTPS" "set the release input to an https:// URL or a folder"

  curl --fail --silent --show-error --globoff --location --proto-redir '=https' \
    --retry 3 --connect-timeout 30 --speed-time 60 --output "$3" "$source" ||
    fail "failed to download $source" "$hint"
}

# Reads standard input, because both programs change their output format for unusual file names.
sha256() {
  if command -v sha256sum > /dev/null; then
    sha256sum
  else
    shasum --algorithm 256
  fi | cut -d ' ' -f 1
}

# verify RELEASE NAME DIR: compares DIR/NAME with its expected checksum.
verify() {
  local expected=${INPUT_SHA256#sha256:}
  if [[ -z $expected ]]; then
    fetch "$1" SHA256SUMS "$3/SHA256SUMS"
    expected=$(awk -v name="$2" '{ sub(/\r$/, "") } $2 == name || $2 == "*" name { print $1; exit }' < "$3/SHA256SUMS")
  fi

  [[ -n $expected ]] || fail "SHA256SUMS has no entry for $2" "check that the release is complete"
  expected=$(tr A-F a-f <<< "$expected")

  local actual
  actual=$(sha256 < "$3/$2")
  [[ $actual == "$expected" ]] ||
    fail "checksum mismatch for $2: expected $expected, got $actual" "check the release and sha256 inputs, then retry"
}

# The list of plugins is split into words, which must not match file names.
set -o noglob
plugins=${INPUT_PLUGINS//,/ }
for plugin in $plugins; do
  case $plugin in
    terraform | opentofu | pulumi) ;;
    *) fail "unknown plugin \"$plugin\"" "list terraform, opentofu or pulumi in the plugins input" ;;
  esac
done

platform=$(select_platform)
version=$(select_version)
release=$(select_release "$version")
archive=denobridge-v$version-$platform.tar.gz

dir=$(mktemp -d "$(convert_path --unix "$RUNNER_TEMP")/denobridge.XXXXXX")
trap 'rm -rf "$dir"' EXIT

fetch "$release" "$archive" "$dir/$archive"
verify "$release" "$archive" "$dir"
(cd "$dir" && tar -xzf "$archive") || fail "failed to unpack $archive" "check the release input"
rm "$dir/$archive"

executable=$dir/denobridge
if [[ $RUNNER_OS == Windows ]]; then
  executable+=.exe
fi

reported=$("$executable" --version) || fail "the executable in $archive does not run" "check that it was built for $platform"
[[ $reported == "denobridge $version" ]] ||
  fail "$archive contains $reported instead of version $version" "check the version and release inputs"

for plugin in $plugins; do
  "$executable" install "$plugin"
done

trap - EXIT
convert_path --windows "$dir" >> "$GITHUB_PATH"
printf 'version=%s\npath=%s\n' "$version" "$(convert_path --windows "$executable")" >> "$GITHUB_OUTPUT"
echo "Installed denobridge $version"
