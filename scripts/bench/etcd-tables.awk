# etcd-tables.awk -- prints the tables of etcd.sh, and exits with 1 if any call has failed.
# Each input record is LINE SYSTEM ROUND KIND FIGURE..., where "-" is an unavailable figure. The
# figures of a load may be followed by FILE KB WRITES for each file on a cloud disk. The systems are
# raftd and the variable `other`, which is etcd by default. A record LINE - - values LABEL, before
# the figures of a line, names the kind of its values.

BEGIN {
    if (other == "")
        other = "etcd"
    report = "rate p50 p99 max calls errors" # tests/bench/report.h, followed by costs.h
    fields["load"] = report " kb writes switches cpu_us instructions anonymous resident cpu disk steal"
    fields["beside"] = report
    fields["restart"] = "ms"
}

$4 == "values" {
    values[$1] = $5
    next
}

{
    row = $4 == "beside" ? $1 " beside" : $1
    if (!(row in label)) {
        rows[++row_count] = row
        label[row] = sprintf("%-19s %-6s", $4 == "beside" ? "  the load beside" : $1, values[$1])
    }
    if ($3 > rounds[row]) # a line can have fewer rounds than the others
        rounds[row] = $3
    last = 4 + split(fields[$4], names)
    for (f = last + 1; f < NF; f += 3)
        add_file($f, $(f + 1), $(f + 2))
    for (f = 5; f <= last && f <= NF; f++) {
        has[row, names[f - 4]] = 1
        if ($f != "-")
            figure[row, $2, $3, names[f - 4]] = $f + 0
    }
    errors[$2] += $10
    if ($10 > 0)
        failures = failures sprintf("    %s, %s, round %d: %d\n", row, $2, $3, $10)
}

function add_file(file, kb, writes,    key) {
    sub(/^data\//, "", file)
    key = sprintf("%s %-6s %-24s", label[row], $2, file)
    if (!(key in file_kb))
        files[++file_count] = key
    file_row[key] = row
    file_kb[key] += kb
    file_writes[key] += writes
}

function insert(value, count,    i) {
    for (i = count; i > 1 && sorted[i - 1] > value; i--)
        sorted[i] = sorted[i - 1]
    sorted[i] = value
}

# Puts the figures of the current row into `sorted`, and returns their number.
function collect(who, name,    r, count) {
    for (r = 1; r <= rounds[row]; r++)
        if ((row, who, r, name) in figure)
            insert(figure[row, who, r, name], ++count)
    return count
}

function median(count) {
    return count ? (sorted[int((count + 1) / 2)] + sorted[int(count / 2) + 1]) / 2 : "-"
}

function peak(count) {
    return count ? sorted[count] : "-"
}

function cell(value) {
    if (value == "-")
        return sprintf(" %6s", value)
    if (value >= 1e9)
        return sprintf(" %5.0fM", value / 1e6)
    if (value >= 1e6)
        return sprintf(" %5.1fM", value / 1e6)
    if (value >= 100)
        return sprintf(" %6.0f", value)
    return sprintf(value >= 10 ? " %6.1f" : " %6.2f", value)
}

function medians(name) {
    return cell(median(collect("raftd", name))) cell(median(collect(other, name)))
}

function peaks(name) {
    return cell(peak(collect("raftd", name))) cell(peak(collect(other, name)))
}

function compared(name,    r, count, ratio) {
    for (r = 1; r <= rounds[row]; r++)
        if (figure[row, other, r, name] > 0)
            insert(figure[row, "raftd", r, name] / figure[row, other, r, name], ++count)
    ratio = median(count)
    return medians(name) cell(ratio)
}

function cells(name) {
    if (name ~ compared_names)
        return compared(name)
    return name ~ /^(anonymous|resident|steal)$/ ? peaks(name) : medians(name)
}

# Prints the rows that have the first of these figures.
function table(name_list, title_list,    count, name, title, c, i, heading, top, bottom, body) {
    count = split(name_list, name)
    split(title_list, title, "|")
    for (c = 1; c <= count; c++) {
        heading = sprintf("  raftd %6s", other) (name[c] ~ compared_names ? "  ratio" : "")
        top = top sprintf(" %" length(heading) "s", title[c])
        bottom = bottom " " heading
    }
    for (i = 1; i <= row_count; i++) {
        row = rows[i]
        if (!((row, name[1]) in has))
            continue
        body = body "    " label[row]
        for (c = 1; c <= count; c++)
            body = body " " cells(name[c])
        body = body "\n"
    }
    if (body != "")
        printf "\n%30s%s\n%30s%s\n%s", "", top, "values", bottom, body
}

# Prints the means of the rounds, and omits the files with almost no writes.
function file_table(    i, key, count) {
    if (file_count > 0)
        printf "\n%62s%7s%7s\n", "", "KB", "writes"
    for (i = 1; i <= file_count; i++) {
        key = files[i]
        count = rounds[file_row[key]]
        if (file_kb[key] / count >= 0.05)
            print "    " key cell(file_kb[key] / count) cell(file_writes[key] / count)
    }
}

END {
    compared_names = "^(rate|p99|ms)$"
    table("rate p99 max p50", "calls per second|p99 ms|slowest ms|median ms")
    table("ms", "ms to first read")
    table("kb writes switches cpu_us instructions", "KB written|disk writes|switches|CPU us|instructions")
    file_table()
    table("anonymous resident cpu disk steal", "memory MB|with files|CPU%|disk%|steal%")
    printf "\n    Failed calls: raftd %d, %s %d\n%s", errors["raftd"], other, errors[other], failures
    exit failures != ""
}
