/* seccomp.c - see seccomp.h. */
#include "core/model/host/seccomp.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct seccomp_arg
LOCAL_TYPE(seccomp_arg, "Arg",
	U64(index, "index", 1, 0),
	U64(value, "value", 2, 0),
	U64(value_two, "valueTwo", 3, OMIT),
	STRING(op, "op", 4, 0));
#undef THIS

#define THIS struct seccomp_filter
LOCAL_TYPE(seccomp_filter, "Filter",
	STRINGS(caps, "caps", 1, OMIT),
	STRINGS(arches, "arches", 2, OMIT),
	STRING(min_kernel, "minKernel", 3, OMIT));
#undef THIS

#define THIS struct seccomp_rule
LOCAL_TYPE(seccomp_rule, "Syscall",
	STRING(name, "name", 1, OMIT),
	STRINGS(names, "names", 2, OMIT),
	STRING(action, "action", 3, 0),
	OPT_U64(errno_ret, "errnoRet", 4, OMIT),
	LIST(args, "args", 5, OMIT, seccomp_arg),
	STRUCT(includes, "includes", 6, OMIT, seccomp_filter),
	STRUCT(excludes, "excludes", 7, OMIT, seccomp_filter));
#undef THIS

#define THIS struct seccomp_arch
LOCAL_TYPE(seccomp_arch, "Architecture",
	STRING(architecture, "architecture", 1, 0),
	STRINGS(sub_architectures, "subArchitectures", 2, OMIT));
#undef THIS

#define THIS struct seccomp_profile
LOCAL_TYPE(seccomp_profile, "seccomp profile",
	STRING(default_action, "defaultAction", 1, 0),
	OPT_U64(default_errno_ret, "defaultErrnoRet", 2, OMIT),
	STRINGS(architectures, "architectures", 3, OMIT),
	LIST(arch_map, "archMap", 4, OMIT, seccomp_arch),
	LIST(syscalls, "syscalls", 5, OMIT, seccomp_rule));
#undef THIS
/* clang-format on */

static int
check_word(const char *word, const char *prefix, const char *what,
	   struct err *e)
{
	if (strncmp(str_or(word, ""), prefix, strlen(prefix)) == 0)
		return 0;
	return err_set(e, -EINVAL,
		       "the seccomp profile has %s \"%.40s\": want "
		       "one that begins with %s",
		       what, str_or(word, ""), prefix);
}

static int
check_rule(const struct seccomp_rule *r, struct err *e)
{
	int code = check_word(r->action, "SCMP_ACT_", "the action", e);

	if (code == 0 && str_empty(r->name) && r->names.count == 0)
		code = err_set(e, -EINVAL,
			       "a rule of the seccomp profile names no system "
			       "call");
	for (uint32_t i = 0; code == 0 && i < r->args.count; i++)
		code = check_word(r->args.v[i].op, "SCMP_CMP_",
				  "the comparison", e);
	return code;
}

int
seccomp_profile_read(const struct bytes *text, struct arena *a,
		     struct seccomp_profile *ret, struct err *e)
{
	int code;

	if (text->len == 0)
		return err_set(e, -EINVAL, "the seccomp profile is empty");
	if (text->len > SECCOMP_PROFILE_MAX)
		return err_set(
			e, -EINVAL,
			"the seccomp profile has %zu bytes: want at most "
			"%d",
			text->len, SECCOMP_PROFILE_MAX);
	code = model_json_read(&seccomp_profile_type, (const char *)text->p,
			       text->len, a, ret, e);
	if (code < 0)
		return err_wrap(e, code, "read the seccomp profile");
	code = check_word(ret->default_action, "SCMP_ACT_",
			  "the default action", e);
	for (uint32_t i = 0; code == 0 && i < ret->syscalls.count; i++)
		code = check_rule(&ret->syscalls.v[i], e);
	return code;
}
