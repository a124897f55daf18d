/* esp_test.c - rules of encrypted networks that belong to another swarm. Tests
 * that need a kernel with ESP are in test/vm. */
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "net/overlay/overlay_impl.h"
#include "test/t.h"

/* As after "ip xfrm state flush", until the node has learnt the new epoch. */
T(an_association_of_an_earlier_epoch_is_not_created)
{
	struct reconcile_op op = { .verb = RECONCILE_ADD };
	struct reconcile_op *ops[] = { &op };
	struct esp p = { .epoch = 8 };
	struct err e;

	t_unshare(CLONE_NEWNET);
	if (esp_xfrm(&p, &e) < 0)
		T_SKIP("esp", "the kernel has no IPsec");
	fact_init(&op.fact, FACT_STATE, 0);
	op.fact.value.epoch = 7;
	esp_apply(&p, ops, 1);
	EQ(op.code, -EAGAIN);
	esp_close(&p);
}

T(another_swarms_rules_are_left_alone)
{
	struct reconcile_op op = { .verb = RECONCILE_ADD };
	struct reconcile_op *ops[] = { &op };
	char run[] = "/tmp/swarm-esp.XXXXXX";
	struct esp p = { 0 };

	t_unshare(CLONE_NEWNET);
	OK(mkdtemp(run) != NULL);
	EQ(system("nft 'add table inet swarm_esp; "
		  "add chain inet swarm_esp input; "
		  "add rule inet swarm_esp input drop'"),
	   0);
	esp_open(&p, run);
	fact_init(&op.fact, FACT_GUARD, 4097);
	op.fact.key.port = 4789;
	esp_apply(&p, ops, 1);
	EQ(op.code, -EEXIST);
	EQ(p.epoch, 0);
	EQ(system("nft list table inet swarm_esp | grep -q drop"), 0);
	esp_close(&p);
	EQ(rmdir(run), 0);
}
