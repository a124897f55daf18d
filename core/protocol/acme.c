/* acme.c - see acme.h. */
#include "core/protocol/acme.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"

#define TOKEN_MAX 128

/* clang-format off */
#define THIS struct acme_problem
LOCAL_TYPE(acme_problem, "problem",
	STRING(type, "type", 1, 0),
	STRING(detail, "detail", 2, 0));
#undef THIS

#define THIS struct acme_challenge
LOCAL_TYPE(acme_challenge, "challenge",
	STRING(type, "type", 1, 0),
	STRING(url, "url", 2, 0),
	STRING(status, "status", 3, 0),
	STRING(token, "token", 4, 0),
	STRUCT(error, "error", 5, 0, acme_problem));
#undef THIS

#define THIS struct acme_meta
LOCAL_TYPE(acme_meta, "meta",
	BOOL(needs_eab, "externalAccountRequired", 1, 0));
#undef THIS

#define THIS struct acme_directory
TYPE(acme_directory, "directory",
	STRING(new_nonce, "newNonce", 1, 0),
	STRING(new_account, "newAccount", 2, 0),
	STRING(new_order, "newOrder", 3, 0),
	STRING(renewal_info, "renewalInfo", 4, 0),
	STRUCT(meta, "meta", 5, 0, acme_meta));
#undef THIS

#define THIS struct acme_window
LOCAL_TYPE(acme_window, "window",
	TIME(start, "start", 1, 0),
	TIME(end, "end", 2, 0));
#undef THIS

#define THIS struct acme_answer
LOCAL_TYPE(acme_answer, "answer",
	EMBED(directory, "directory", 1, acme_directory, acme_directory_type),
	STRING(status, "status", 2, 0),
	STRUCT(error, "error", 3, 0, acme_problem),
	STRINGS(authorizations, "authorizations", 4, 0),
	STRING(finalize, "finalize", 5, 0),
	STRING(certificate, "certificate", 6, 0),
	LIST(challenges, "challenges", 7, 0, acme_challenge),
	STRUCT(window, "suggestedWindow", 8, 0, acme_window));
#undef THIS
/* clang-format on */

int
acme_read(int64_t status, struct bytes body, struct arena *a,
	  struct acme_answer *ret, struct err *e)
{
	const char *text = (const char *)body.p;

	*ret = (struct acme_answer){ 0 };
	if (body.len == 0)
		return 0;
	if (status / 100 == 2)
		return model_json_read(&acme_answer_type, text, body.len, a,
				       ret, e);
	/* A proxy in front of the CA answers with HTML. */
	(void)model_json_read(&acme_problem_type, text, body.len, a,
			      &ret->error, e);
	return 0;
}

const char *
acme_problem_text(const struct acme_problem *p, struct arena *a)
{
	char *text = arena_printf(a, "%.*s", ACME_DETAIL_MAX,
				  str_or(p->detail, str_or(p->type, "")));

	for (char *c = text; *c != '\0'; c++)
		if ((unsigned char)*c < ' ' || (unsigned char)*c >= 0x7f)
			*c = ' ';
	return text;
}

bool
acme_token_is_valid(const char *token)
{
	size_t len = strspn(str_or(token, ""),
			    "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
			    "abcdefghijklmnopqrstuvwxyz0123456789-_");

	return len > 0 && len <= TOKEN_MAX && token[len] == '\0';
}
