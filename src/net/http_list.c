#include "net/http_list.h"

#include "base/text.h"

#define BLANKS      " \t"
#define FULL_WEIGHT 1000 /* weights are in thousandths [RFC 9110 12.4.2] */

static bool take_with_parameters(struct view *list, struct view *item, struct view *parameters)
{
    while (list->size > 0) {
        *parameters = text_trim(text_cut(list, ','), BLANKS);
        if (parameters->size > 0) {
            *item = text_trim(text_cut(parameters, ';'), BLANKS);
            return true;
        }
    }
    return false;
}

bool http_list_take(struct view *list, struct view *item)
{
    struct view parameters;

    return take_with_parameters(list, item, &parameters);
}

/* `decimals`: what follows "q=0". */
static unsigned parse_thousandths(struct view decimals)
{
    unsigned weight = 0, unit = FULL_WEIGHT / 10;

    (void)text_skip(&decimals, ".");
    for (size_t i = 0; i < decimals.size && unit > 0; i++) {
        if (decimals.data[i] < '0' || decimals.data[i] > '9')
            break;
        weight += unit * (unsigned)(decimals.data[i] - '0');
        unit /= 10;
    }
    return weight;
}

static unsigned weight_in(struct view parameters)
{
    while (parameters.size > 0) {
        struct view parameter = text_trim(text_cut(&parameters, ';'), BLANKS);

        if (text_skip(&parameter, "q=0"))
            return parse_thousandths(parameter);
    }
    return FULL_WEIGHT;
}

/* 0: the list does not have the token, or has it with q=0. */
static unsigned weight_of(struct view list, const char *token)
{
    struct view item, parameters;
    unsigned weight = 0;

    while (weight == 0 && take_with_parameters(&list, &item, &parameters))
        if (text_equals_in_any_case(item, token))
            weight = weight_in(parameters);
    return weight;
}

bool http_list_has(struct view list, const char *token)
{
    return weight_of(list, token) > 0;
}

bool http_list_prefers(struct view accept, const char *type, const char *other)
{
    unsigned weight = weight_of(accept, type);

    return weight > 0 && weight >= weight_of(accept, other);
}
