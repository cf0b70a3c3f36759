#!/usr/bin/env bash
# compile-commands.sh TOP COMPILER [FLAG...]: prints compile_commands.json for the C files of the
# tree at TOP, so that clangd and editors find headers and macros. make runs it.
set -eu

# quoted TEXT: prints it as a string of JSON.
quoted() {
    local text=${1//\\/\\\\}
    printf '"%s"' "${text//\"/\\\"}"
}

top=$1
shift
arguments=
for argument; do
    arguments+="$(quoted "$argument"), "
done

separator='['
while read -r file; do
    printf '%s\n{"directory": ' "$separator"
    quoted "$PWD"
    printf ', "file": '
    quoted "$file"
    printf ', "arguments": [%s"-c", ' "$arguments"
    quoted "$file"
    printf ']}'
    separator=,
done < <(find "$top/src" "$top/tests" -name '*.c' | sort)
printf '\n]\n'
