# shellcheck shell=bash
# A package from a folder of a Git repository. Its SDK carries the scripts of one commit.
# needs: deno, pulumi
# shellcheck source=tests/support/greeter.sh
. "$SUPPORT/greeter.sh"
repository=$SANDBOX/repository
url=git::file://$repository
commit() {
  greeter "$repository/packages/demo" "$1"
  git -C "$repository" add .
  git -C "$repository" -c user.name=Test -c user.email=test@example.com commit --quiet --message "$1"
  git -C "$repository" rev-parse HEAD
}
name_commits() { sed "s/$first/[FIRST]/g; s/$second/[SECOND]/g"; }
add() { messages pu package add denobridge "$1" | sed -n '/^warning: /,+1p' | name_commits; }
add_invalid() { refused pu package add denobridge "$1" | sed '1d; s/.* desc = //' | name_commits; }

quiet git init "$repository"
first=$(commit "first commit")
second=$(commit "second commit")
program
stack
quiet pu config set --path 'demo:permissions.allow[0]' env=GREETING

step "without a commit"
add "$url//packages/demo"
parameter_of sdks | pick 'it["script"]' | name_commits
deploy

step "pinned to a commit"
add "$url//packages/demo?ref=$first"
deploy

step "pinned to an abbreviated commit"
add "$url//packages/demo?ref=${first:0:10}"

step "a fresh clone of the project"
rm -r sdks "$XDG_CACHE_HOME"
quiet pu install
deploy

step "invalid locations"
add_invalid "$url//packages/none?ref=$first"
add_invalid "$url//packages/demo?ref=none"
add_invalid "$url//../demo"

step "a deployment does not need the repository"
rm -rf "$repository" "$XDG_CACHE_HOME"
deploy
