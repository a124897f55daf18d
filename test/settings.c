/* settings.c - copies swarm-settings(7) from stdin to stdout, with its lists
 * regenerated from the table. "make docs" runs it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/model/settings.h"

#define BEGIN ".\\\" The table begins; make docs writes it.\n"
#define END ".\\\" The table ends.\n"

_Noreturn void
fatal(const char *why)
{
	fprintf(stderr, "%s\n", why);
	abort();
}

_Noreturn void
check_failed(const char *file, int line, const char *what)
{
	fprintf(stderr, "%s:%d: ", file, line);
	fatal(what);
}

static void
put_setting(const struct setting *s)
{
	static const char *const types[] = {
		[SETTING_TEXT] = "TEXT",	 [SETTING_WORD] = "WORD",
		[SETTING_BOOL] = "BOOL",	 [SETTING_COUNT] = "N",
		[SETTING_DURATION] = "DURATION", [SETTING_DELAY] = "DURATION",
		[SETTING_SECRET] = "SECRET",	 [SETTING_CONFIG] = "CONFIG",
		[SETTING_IMAGE] = "IMAGE",	 [SETTING_LIST] = "LIST",
	};

	printf(".It Li %s Ns = Ns Ar %s", s->label, types[s->type]);
	if (s->flag != NULL)
		printf(" , Fl -%s", s->flag);
	printf("\n%s.\n", s->help);
	if (s->words != NULL && strchr(s->help, '"') == NULL)
		printf("Values: %s.\n", s->words);
	if (s->most != NULL)
		printf("From %s to %s.\n", s->least ?: "0", s->most);
	else if (s->least != NULL)
		printf("At least %s.\n", s->least);
	if (s->fallback != NULL)
		printf("Default:\n.Li %s .\n", s->fallback);
	if (s->needs != NULL)
		printf("Requires\n.Li %s .\n", s->needs);
	if (s->also & OF_SERVICE)
		puts("A service can override this setting for its volumes and "
		     "bind mounts.");
	if (s->also & OF_VOLUME)
		puts("A volume can override this setting.");
}

static void
put_list(const char *title, enum setting_owner of)
{
	const struct setting *s;

	printf(".Sh %s\n.Bl -tag -width Ds\n", title);
	for (size_t i = 0; (s = settings_at(i)) != NULL; i++)
		if (s->owner == of)
			put_setting(s);
	puts(".El");
}

int
main(void)
{
	bool skips = false;
	char line[1024];

	while (fgets(line, sizeof(line), stdin) != NULL) {
		skips = skips && strcmp(line, END) != 0;
		if (!skips)
			fputs(line, stdout);
		if (strcmp(line, BEGIN) != 0)
			continue;
		put_list("CLUSTER", OF_CLUSTER);
		put_list("SERVICES", OF_SERVICE);
		put_list("VOLUMES", OF_VOLUME);
		skips = true;
	}
	return skips;
}
