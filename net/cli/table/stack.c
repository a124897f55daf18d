/* stack.c - the flags of "swarm stack ...". */
#include "net/cli/table/rows.h"
#include "net/cli/service/image.h"

#define FILES                                                                  \
	{ "compose-file",                                                      \
	  'c',                                                                 \
	  FLAG_LIST,                                                           \
	  "strings",                                                           \
	  NULL,                                                                \
	  "Path to a Compose file, or \"-\" to read from stdin",               \
	  0,                                                                   \
	  fields_check },                                                      \
		FLAG("env-file", 0, FLAG_LIST,                                 \
		     "File with variables, instead of .env"),                  \
		FLAG("profile", 0, FLAG_LIST,                                  \
		     "Include the services of this profile")
#define DEPLOYED                                                               \
	FILES,                                                                 \
		FLAG("prune", 0, FLAG_BOOL,                                    \
		     "Prune services that are no longer referenced"),          \
		{ "resolve-image",                                             \
		  0,                                                           \
		  FLAG_STRING,                                                 \
		  NULL,                                                        \
		  "always",                                                    \
		  "Query the registry to resolve image digest and supported "  \
		  "platforms (\"always\", \"changed\", \"never\")",            \
		  0,                                                           \
		  resolve_check },                                             \
		FLAG("with-registry-auth", 0, FLAG_BOOL,                       \
		     "Send registry authentication details to Swarm agents"),  \
		FLAG("format", 0, FLAG_STRING, INSPECT_FORMAT)

const struct flag stack_config_flags[] = {
	FILES,
	FLAG("skip-interpolation", 0, FLAG_BOOL,
	     "Skip interpolation and output only merged config"),
};
const size_t stack_config_flags_count = ARRAY_LEN(stack_config_flags);

const struct flag stack_deploy_flags[] = {
	DEPLOYED,
	FLAG("detach", 'd', FLAG_BOOL,
	     "Exit immediately instead of waiting for the stack services to "
	     "converge"),
	FLAG("dry-run", 0, FLAG_BOOL,
	     "Only show what would change; exit with 2 if anything would"),
	FLAG("quiet", 'q', FLAG_BOOL, "Suppress progress output"),
	{ "timeout", 0, FLAG_DURATION, NULL, NULL,
	  "Fail if the services have not converged by then (default none)", 0,
	  NULL },
};
const size_t stack_deploy_flags_count = ARRAY_LEN(stack_deploy_flags);

const struct flag stack_diff_flags[] = { DEPLOYED };
const size_t stack_diff_flags_count = ARRAY_LEN(stack_diff_flags);

const struct flag stack_list_flags[] = {
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
};
const size_t stack_list_flags_count = ARRAY_LEN(stack_list_flags);

const struct flag stack_rm_flags[] = {
	{ "detach", 'd', FLAG_BOOL, NULL, "true",
	  "Do not wait for stack removal", 0, NULL },
};
const size_t stack_rm_flags_count = ARRAY_LEN(stack_rm_flags);
