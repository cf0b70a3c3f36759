#!/bin/sh
# embed-page.sh TABLE FILE...: prints C source that embeds the files of a web page in an array named
# TABLE, for make. Their paths are relative to the build directory, where that source is saved.
set -eu
table=$1
shift

type_of() {
    case $1 in
    *.html) echo 'text/html; charset=utf-8' ;;
    *.css) echo 'text/css; charset=utf-8' ;;
    *.js) echo 'text/javascript; charset=utf-8' ;;
    *.json) echo 'application/json' ;;
    *.c) echo 'text/plain; charset=utf-8' ;;
    *.svg) echo 'image/svg+xml' ;;
    *) echo "$1: embed-page.sh knows no type for this file" >&2 && return 1 ;;
    esac
}

echo '#include "api/page_file.h"'
number=0
for file; do
    number=$((number + 1))
    echo "static const uint8_t file_${number}[] = {"
    echo "#embed \"$file\""
    echo '};'
done

echo "const struct page_file ${table}[] = {"
number=0
for file; do
    number=$((number + 1))
    type=$(type_of "$file")
    echo "    {\"${file##*/}\", \"$type\", {.data = file_$number, .size = sizeof file_$number}},"
done
echo '    {.name = NULL},'
echo '};'
