/* json_plain.h - a fast path for JSON as programs write it. jansson's scanner
 * makes several calls for each byte. */
#ifndef CORE_CODEC_JSON_PLAIN_H
#define CORE_CODEC_JSON_PLAIN_H

#include <jansson.h>

/* Returns the same tree as json_loadb() without flags, or NULL if the text is
 * invalid or unusual. The caller limits its depth. */
json_t *json_plain_load(const char *text, size_t len);

#endif
