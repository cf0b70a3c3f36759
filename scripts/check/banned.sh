#!/usr/bin/env bash
# Reports code in src that does by hand what one shared function does, and names that function. Run
# by scripts/lint.sh.
set -eu
cd "${top_srcdir:-$(dirname "$0")/../..}"

status=0

# ban PATTERN REPLACEMENT [FILE...]: only the FILEs may match the extended regular expression.
ban() {
    local pattern=$1 replacement=$2 file
    shift 2
    while read -r file; do
        [[ " $* " != *" ${file#src/} "* ]] || continue
        grep -HnE -e "$pattern" "$file"
        echo "$file: use $replacement"
        status=1
    done < <(grep -rlE --include='*.[ch]' -e "$pattern" src | sort)
}

ban '\biconv(_open)?\([^3]' 'unicode_convert (base/unicode.h)' base/unicode.c
ban '\\x[eE][fF]\\x[bB][bB]|\\357\\273|\\x[fF][fF]\\x[fF][eE]|\\x[fF][eE]\\x[fF][fF]|0x[fF][eE][fF][fF]\b|BYTE_ORDER_MARK' \
    'text_file_decode (base/text_file.h), or unicode_take_mark' base/unicode.c
ban '0x[dD][8cC]00u?\b|0xc0, 0xe0' 'unicode_encode and unicode_join_surrogates (base/unicode.h)' base/unicode.c
ban '8859|[Ll]atin-?1|(cp|WINDOWS-)125[0-9]' 'text_file_decode (base/text_file.h), which guesses no encoding'
ban '\b(getline|fscanf)\(' 'text_file_load (base/text_file.h)' api/monitoring/metrics.c store/lmdb/env_open.c
ban '\bSSL_(CTX_)?(use|load)_\w+_file\(|\bPEM_read_[A-Z]|\bBIO_new_file\(' 'pem_load (base/pem.h)'
ban 'text_copy\((digits|number),' 'text_digits (base/text.h), which takes a view' net/secret.c
ban '\bEVP_(De|En)code' 'wire/base64.h' wire/base64.c auth/credentials.c
ban '"(passwd|passphrase|apikey|credential)"' 'the patterns in console/secrets.js, through ctl/key_sets/sensitive.h'
ban '"RCLONE_CONFIG_' 'raftd-offsite destination (base/upload_destination.h)'
ban 'CURLOPT_HEADERFUNCTION' 'curl_easy_header'

exit $status
