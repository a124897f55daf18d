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
	EQ_STR(shell_word_quote(&a, "a\nb"), "'a\nb'");
}
