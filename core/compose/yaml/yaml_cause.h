/* yaml_cause.h - explains a libyaml parse error in terms that the file's author
 * understands. libyaml often notices a mistake only several lines later. */
#ifndef CORE_COMPOSE_YAML_YAML_CAUSE_H
#define CORE_COMPOSE_YAML_YAML_CAUSE_H

#include <yaml.h>

#include "core/base/arena.h"

/* p is the parser that failed, and text its whole input. Returns the cause, and
 * the line where it is, counted from 1. */
const char *yaml_cause(const yaml_parser_t *p, const char *text,
		       struct arena *a, size_t *ret_line);

#endif
