/* json_pick_test.c - only the listed rows and members are copied. */
#include "core/codec/json_pick.h"

#include "core/base/str.h"
#include "test/t.h"

static bool
is_mine(const struct json_pick *p, const struct json_t *row)
{
	(void)p;
	return str_eq(json_pick_text(row, "Of/0"), "me");
}

static void
check_pick(const struct json_pick *p, const char *text, const char *want)
{
	owned(buf_fini) struct buf out = { 0 };
	const int r = json_pick(
		p, (struct bytes){ (const uint8_t *)text, strlen(text) }, &out);

	T_ROW(text);
	EQ_STR(r == 0 ? buf_cstr(&out) : "invalid", want);
}

T(a_member_that_is_not_listed_is_left_out)
{
	const struct json_pick p = { .fields = "A B{C D{E}} FF" };

	check_pick(&p, "{\"A\":{\"x\":[1,true,null,0.5]},\"C\":1,\"F\":2}",
		   "{\"A\":{\"x\":[1,true,null,0.5]}}\n");
	check_pick(&p, "[{\"B\":[{\"A\":1,\"E\":2,\"D\":{\"E\":3,\"C\":4}}]}]",
		   "[{\"B\":[{\"D\":{\"E\":3}}]}]\n");
	check_pick(&p, "{\"FF\":1}\n{\"x\":2}\n", "{\"FF\":1}\n{}\n");
	check_pick(&p, "", "");
	check_pick(&p, "[{\"A\":1}", "invalid");
	check_pick(&p, "{\"A\":", "invalid");
}

T(a_row_of_others_is_left_out)
{
	struct json_pick p = { .keeps_row = is_mine };

	check_pick(&p, "[{\"Of\":[\"you\"]},{\"Of\":[\"me\"]},{}]",
		   "[{\"Of\":[\"me\"]}]\n");
	check_pick(&p, "{\"Of\":[\"you\"]}", "");
	p.has_lists = true;
	check_pick(&p, "{\"L\":[{\"Of\":[\"you\"]},{\"Of\":[\"me\"]}]}",
		   "{\"L\":[{\"Of\":[\"me\"]}]}\n");
}

T(a_text_is_added_to_a_list_in_any_form)
{
	static const struct kv rows[] = {
		{ "", "{\"W\":[\"x\"]}\n" },
		{ "{\"W\":null}", "{\"W\":[\"x\"]}" },
		{ "{\"W\":[]}", "{\"W\":[\"x\"]}" },
		{ "{\"A\":1}", "{\"W\":[\"x\"],\"A\":1}" },
		{ "{\"A\":1,\"W\":[\"y\"]}", "{\"A\":1,\"W\":[\"x\",\"y\"]}" },
		{ "[1]", "[1]" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(buf_fini) struct buf body = { 0 };

		buf_puts(&body, rows[i].key);
		json_pick_append(
			&body, "W",
			&(struct strings){ (const char *[]){ "x" }, 1 });
		EQ_STR(buf_cstr(&body), rows[i].value);
	}
}
