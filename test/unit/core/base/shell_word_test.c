/* shell_word_test.c - names in messages and in suggested commands. */
#include "core/base/shell_word.h"

#include "test/t.h"

T(a_name_is_one_word_on_one_line)
{
	owned(arena_fini) struct arena a = { 0 };

	EQ_STR(shell_word_show(&a, "./data/b\xc3\xa4r-1.db"),
	       "./data/b\xc3\xa4r-1.db");
	EQ_STR(shell_word_show(&a, "./my file"), "'./my file'");
	EQ_STR(shell_word_show(&a, "it's $(id)"), "'it'\\''s $(id)'");
	EQ_STR(shell_word_show(&a, "a\nDeployed"), "'a'$'\\012''Deployed'");
	EQ_STR(shell_word_show(&a, "a\xc2\x9b"), "'a'$'\\302'''$'\\233'''");
	EQ_STR(shell_word_quote(&a, "a\nb"), "'a\nb'");
}

T(a_plain_name_needs_no_quotes)
{
	static const char *const rows[][2] = {
		{ "web-1.example.com", "web-1.example.com" },
		{ "b\xc3\xa4r", "b\xc3\xa4r" },
		{ "old web;touch $(x)", "old_web_touch___x_" },
		{ "--force", "_-force" },
		{ "a\n\033\xc2\x9b\xe2\x81\xa9\xff", "a_____" },
	};
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ_STR(shell_word_plain(&a, rows[i][0]), rows[i][1]);
		EQ_STR(shell_word_show(&a, rows[i][1]), rows[i][1]);
	}
}
