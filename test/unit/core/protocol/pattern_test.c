/* pattern_test.c - Go's regular expressions as in Docker's filters. */
#include <string.h>

#include "core/protocol/pattern.h"
#include "test/t.h"

static bool
matches(const char *pattern, const char *text)
{
	struct strings one = { &pattern, 1 };
	struct patterns *p = patterns_new(&one);
	bool hit = patterns_match(p, text);

	patterns_free(p);
	return hit;
}

T(a_pattern_matches_anywhere_in_the_text)
{
	static const struct {
		const char *pattern, *text;
		bool hit;
	} rows[] = {
		{ "web", "/my-web.1", true },
		{ "^web$", "web", true },
		{ "^web$", "web2", false },
		{ "^web\\.", "web.1.x", true },
		{ "^web\\.", "web1", false },
		{ "web|db", "db", true },
		{ "^(?:web|db)$", "web", true },
		{ "^(?:web|db)$", "webdb", false },
		{ "^\\d+$", "123", true },
		{ "^\\d+$", "12a", false },
		{ "^\\D+$", "abc", true },
		{ "^[\\w.-]+$", "a_b.c-d", true },
		{ "^[\\w\\-]+$", "a-b", true },
		{ "^[^\\d]$", "a", true },
		{ "^[^\\d]$", "1", false },
		{ "^[]a]$", "]", true },
		{ "^[[:alpha:]]+$", "ab", true },
		{ "^a.*?b$", "axxb", true },
		{ "\\Aweb\\z", "web", true },
		{ "(?i)WEB", "web", true },
		{ "^a{2,3}$", "aaa", true },
		{ "^a{2,3}$", "a", false },
		{ "", "web", true },
		{ "(", "(", false },
		{ "[a", "a", false },
		{ "a\\", "a", false },
		{ "[a\\", "a", false },
		{ "(a)\\1", "aa", false },
		{ "a{1001}", "a", false },
		{ "((a{1,100}){1,100}){1,100}", "a", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].pattern);
		EQ(matches(rows[i].pattern, rows[i].text), rows[i].hit);
	}
}

T(one_matching_pattern_is_enough_and_no_filter_matches_all)
{
	const char *two[] = { "^a$", "^b$" };
	struct strings values = { two, 2 };
	struct patterns *p = patterns_new(&values);

	OK(patterns_match(p, "b"));
	OK(!patterns_match(p, "c"));
	patterns_free(p);
	p = patterns_new(NULL);
	OK(patterns_match(p, "c"));
	OK(patterns_match(p, NULL));
	patterns_free(p);
}

T(a_pattern_that_is_too_long_matches_nothing)
{
	char text[PATTERN_MAX + 2];

	memset(text, 'a', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	OK(!matches(text, text));
	OK(matches(text + 1, text));
}
