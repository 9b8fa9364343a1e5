#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the manual as a static site in artifacts/site, with mdBook. docs/SUMMARY.md is its sidebar.
#   build.sh           builds the site, and prints its folder
#   build.sh --serve   also serves it on localhost until Ctrl-C; PORT selects the port (default 8000)
# SOURCE_URL is the address of the repository's files, such as https://github.com/OWNER/NAME/blob/main. Without it, the site gets a copy
# of each file that a page links to.
set -euo pipefail

CDPATH='' cd "$(dirname "$0")/../.."
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh

mermaid_version=11.17.2
mermaid_sha256=28302a2f6bd556bfd223acff76a1fd511bcc9e6f1cac1bad91b904469aeca102
mermaid=$raft_cache/mermaid-$mermaid_version
book=$PWD/artifacts/book
pages=$book/src
site=$PWD/artifacts/site

fetch_mermaid() (
  lock_cache mermaid
  [ ! -d "$mermaid" ] || return 0
  need_npm
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  archive=$work/$(cd "$work" && npm pack --loglevel=error "@mermaid-js/tiny@$mermaid_version")
  [[ $(openssl dgst -sha256 "$archive") == *" $mermaid_sha256" ]] || { echo "the archive of Mermaid has another checksum" >&2; exit 1; }
  tar -C "$work" -xzf "$archive"
  mkdir -p "$raft_cache"
  mv "$work/package" "$mermaid"
)

copy() { mkdir -p "$(dirname "$2")" && cp "$1" "$2"; }

# convert FILE PAGE: copies a Markdown file of the repository to its place in the site, and adapts the links that leave docs/.
convert() {
  local file=$1 page=$2 to_site to_repository target script=()
  to_site=$(sed -E 's|[^/]+/|../|g; s|[^/]+$||' <<< "$page")
  to_repository=$(sed -E 's|[^/]+/|../|g; s|[^/]+$||' <<< "$file")
  while read -r target; do
    case $target in
      docs/* | CHANGELOG.md | SECURITY.md) script+=(-e "s|]($to_repository$target|]($to_site${target#docs/}|g") ;;
      *)
        [ -n "${SOURCE_URL:-}" ] || copy "$target" "$pages/source/${target%.md}.txt"
        script+=(-e "s|]($to_repository$target\([#)]\)|]($(address_of "$target" "$to_site")\1|g")
        ;;
    esac
  done < <(grep -oE '\]\([^)#:]+[)#]' "$file" | sed -n "s|^]($to_repository\([^.].*\).$|\1|p" | sort -u)

  # mdBook turns each README.md into index.html, but does not adapt the links to it.
  [ "$page" = SUMMARY.md ] || script+=(-e 's|\(]([^):]*\)README\.md\([#)]\)|\1index.md\2|g')
  # The lab has a page of its own. Its chapter only leads there.
  [ "$page" = SUMMARY.md ] || script+=(-e 's|](\([./]*\)lab\.md)|](\1raft-lab.html)|g')
  mkdir -p "$(dirname "$pages/$page")"
  sed ${script[@]+"${script[@]}"} -e 's|^```mermaid$|```text,mermaid|' \
    -e 's|^<!-- lab -->$|<script>location.replace("raft-lab.html" + location.hash)</script>|' "$file" > "$pages/$page"
}

address_of() { if [ -n "${SOURCE_URL:-}" ]; then echo "$SOURCE_URL/$1"; else echo "$2source/${1%.md}.txt"; fi; }

# The search finds sections, not rows, so each error gets a section.
split_errors() {
  awk -F ' *[|] *' '
    /^[|] error [|]/ { getline; next }
    /^[|] `/ { printf "### %s\n\n%s **Remedy:** %s%s\n\n", $2, $4, $5, $3 == "none" ? "" : " *(" $3 ")*"; next }
    { print }' "$1" > "$1.new"
  mv "$1.new" "$1"
}

need_tools mdbook
fetch_mermaid
lab=$(datastore/Simulation/Lab/build.sh --page) # compiles the lab only if `make lab` has not

rm -rf "$book"
mkdir -p "$pages"
cp docs/site/{book.toml,site.css,diagrams.js,search.js} "$book"
sed '/^  <nav id="manual"/s/ hidden>/>/' "$lab" > "$pages/${lab##*/}"
cp "$mermaid/dist/mermaid.tiny.js" "$pages/mermaid.js"
cp "$mermaid/LICENSE" "$pages/mermaid.license.txt"
find docs \( -name bin -o -name obj -o -path docs/site \) -prune -o -type f -print | while read -r file; do
  case $file in
    *.md) convert "$file" "${file#docs/}" ;;
    *) copy "$file" "$pages/${file#docs/}" ;;
  esac
done
for file in CHANGELOG.md SECURITY.md; do convert $file $file; done
split_errors "$pages/reference/errors.md"
if [ -n "${SOURCE_URL:-}" ]; then
  sed -e "s|git clone REPOSITORY_URL|git clone ${SOURCE_URL%/blob/*}|" -e 's| Replace .REPOSITORY_URL. with the$||' \
    -e '/^address of the Git repository/d' "$pages/README.md" > "$book/front.md"
  mv "$book/front.md" "$pages/README.md"
fi
for file in docs/runbooks/Raft*.md; do
  echo "\"/runbooks/${file##*/}/index.html\" = \"../$(basename "$file" .md).html\""
done >> "$book/book.toml"

if [ "${1:-}" = --serve ]; then
  echo "The manual is at http://localhost:${PORT:-8000}. Press Ctrl-C to stop."
  MDBOOK_LOG=warn exec mdbook serve "$book" --dest-dir "$site" --hostname 127.0.0.1 --port "${PORT:-8000}"
fi
MDBOOK_LOG=warn mdbook build "$book" --dest-dir "$site"
echo "$site"
