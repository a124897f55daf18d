/* question.h - sends a test request to new tasks, and to tasks that seem to
 * hang; see core/proxy/gates.h. */
#ifndef NET_PROXY_QUESTION_H
#define NET_PROXY_QUESTION_H

#include "net/proxy/probe.h"

#define QUESTIONS_MAX 32

/* The questions that await an answer. Starts zeroed. */
struct questions {
	struct question {
		char gate[PROBE_KEY_MAX];
		int fd;
	} v[QUESTIONS_MAX];
	size_t count;
};

/* Notes the answers, and asks the next gates. Blocks only for a moment.
 * Returns when to call it again at the latest, or UINT64_MAX. */
uint64_t questions_step(struct questions *q, struct proxy_table *t);
void questions_fini(struct questions *q);

#endif
