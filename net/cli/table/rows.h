/* rows.h - what the tables of commands and flags share. */
#ifndef NET_CLI_TABLE_ROWS_H
#define NET_CLI_TABLE_ROWS_H

#include "net/cli/command.h"

/* Accepts name=value. */
int filter_check(const char *value, struct err *e);

#define FORMAT_REFERENCE                                                       \
	"Refer to https://docs.docker.com/go/formatting/ for more "            \
	"information about formatting output with templates"
#define INSPECT_FORMAT                                                         \
	"Format output using a custom template:\n"                             \
	"'json':             Print in JSON format\n"                           \
	"'TEMPLATE':         Print output using the given Go "                 \
	"template.\n" FORMAT_REFERENCE
#define LIST_FORMAT                                                            \
	"Format output using a custom template:\n"                             \
	"'table':            Print output in table format with column "        \
	"headers (default)\n"                                                  \
	"'table TEMPLATE':   Print output in table format using the given "    \
	"Go template\n"                                                        \
	"'json':             Print in JSON format\n"                           \
	"'TEMPLATE':         Print output using the given Go "                 \
	"template.\n" FORMAT_REFERENCE

#define FILTER                                                                 \
	{                                                                      \
		"filter", 'f', FLAG_LIST, "filter", NULL,                      \
			"Filter output based on conditions provided", 0,       \
			filter_check                                           \
	}
#define FLAG(name, letter, kind, help)                                         \
	{                                                                      \
		name, letter, kind, NULL, NULL, help, 0, NULL                  \
	}
#define LATER(name, letter, kind)                                              \
	{                                                                      \
		name, letter, kind, NULL, NULL, "", FLAG_NOT_YET, NULL         \
	}
/* Repeated KEY=VALUE. */
#define MAP(name, letter, help)                                                \
	{                                                                      \
		name, letter, FLAG_LIST, "map", NULL, help, 0, pair_check      \
	}
#define NO_TRUNC FLAG("no-trunc", 0, FLAG_BOOL, "Do not truncate output")
#define DONT_TRUNC FLAG("no-trunc", 0, FLAG_BOOL, "Don't truncate output")

#define FLAGS_OF(command)                                                      \
	extern const struct flag command##_flags[];                            \
	extern const size_t command##_flags_count
FLAGS_OF(cp);
FLAGS_OF(exec);
FLAGS_OF(export);
FLAGS_OF(stats);
FLAGS_OF(image_history);
FLAGS_OF(image_import);
FLAGS_OF(image_load);
FLAGS_OF(image_pull);
FLAGS_OF(image_push);
FLAGS_OF(image_save);
FLAGS_OF(image_list);
FLAGS_OF(image_inspect);
FLAGS_OF(image_rm);
FLAGS_OF(image_prune);
FLAGS_OF(stack_config);
FLAGS_OF(stack_deploy);
FLAGS_OF(stack_diff);
FLAGS_OF(stack_list);
FLAGS_OF(stack_rm);
FLAGS_OF(secret_create);
FLAGS_OF(config_create);
FLAGS_OF(content_update);
FLAGS_OF(volume_create);
FLAGS_OF(volume_list);
FLAGS_OF(volume_prune);
FLAGS_OF(volume_rm);
FLAGS_OF(run);
FLAGS_OF(network_create);
FLAGS_OF(network_connect);
FLAGS_OF(network_disconnect);
FLAGS_OF(network_list);
FLAGS_OF(network_inspect);
FLAGS_OF(network_rm);
FLAGS_OF(network_prune);
FLAGS_OF(attach);
FLAGS_OF(stop);
FLAGS_OF(kill);
FLAGS_OF(container_rm);
#undef FLAGS_OF

#endif
