/* query_test.c - the client writes queries from struct params. */
#include "test/unit/net/cli/fake.h"

T(a_query_is_escaped_and_omits_absent_parameters)
{
	const char *services[] = { "a", "b" };
	struct cli cli = { 0 };

	EQ_STR(cli_path(&cli, "/x", NULL), "/x");
	EQ_STR(cli_path(&cli, "/x", &(struct params){ .name = "" }), "/x");
	EQ_STR(cli_path(&cli, "/x?all=true",
			&(struct params){ .message = "a&b=c?",
					  .services = { services, 2 },
					  .snapshot = NO,
					  .timeout_s = { true, 0 } }),
	       "/x?all=true&message=a%26b%3Dc%3F&services=a%2Cb&snapshot=false"
	       "&t=0");
	arena_fini(&cli.arena);
}

T(a_number_in_a_flag_is_sent_only_if_it_is_given_and_valid)
{
	static const struct fake_answer none[] = { { 0 } };
	static const struct {
		const char *line, *sent, *error;
	} rows[] = {
		{ "volume promote db", "POST /swarm/volumes/promote?name=db \n",
		  "" },
		{ "volume promote --epoch 0 --dry-run db",
		  "POST /swarm/volumes/promote?dry=true&dry-run=true&epoch=0"
		  "&name=db \n",
		  "" },
		{ "volume promote --epoch x db", "", "--epoch" },
		{ "container stop --time soon c", "", "--time" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct fake f;

		OK(fake_run(&f, none, rows[i].line) != 0);
		EQ_STR(buf_cstr(&f.sent), rows[i].sent);
		OK(strstr(f.err, rows[i].error) != NULL);
		fake_fini(&f);
	}
}
