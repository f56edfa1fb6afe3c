# shellcheck shell=bash
# A pinned Git package does not depend on the hash format of its repository, or on the user's Git settings.
# needs: deno, pulumi
# shellcheck source=tests/support/greeter.sh
. "$SUPPORT/greeter.sh"

# Creates a repository with two commits, and prints the URL of the first.
repository() {
  local dir=$SANDBOX/$1
  git init --quiet --object-format="$1" "$dir"
  echo '* text=auto' > "$dir/.gitattributes"

  for greeting in first second; do
    greeter "$dir/demo" "$greeting"
    git -C "$dir" add .
    git -C "$dir" -c user.name=Test -c user.email=test@example.com commit --quiet --message "$greeting"
  done
  echo "git::file://$dir//demo?ref=$(git -C "$dir" rev-parse HEAD~)"
}

# version URL. Prints the version of the SDK, which is derived from the scripts.
version() {
  pulumi package get-schema "$PROGRAMS/pulumi-resource-denobridge" -- "$1" | pick 'it["version"]'
}

sha1=$(repository sha1)
sha256=$(repository sha256)
expected=$(version "$sha1")
[ -n "$expected" ] || fail "the package has no version"

step "a SHA-256 repository"
same "$expected" "$(version "$sha256")"

step "a user whose defaults are SHA-256 and CRLF"
git config --global core.eol crlf
same "$expected" "$(GIT_DEFAULT_HASH=sha256 GIT_TRACE=$SANDBOX/trace version "$sha1")"
grep -o 'git fetch --quiet --[a-z=0-9]*' "$SANDBOX/trace" | sort -u
