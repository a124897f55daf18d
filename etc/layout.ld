/*
 * layout.ld - what lies side by side in ./swarm, so that a process that needs
 * little of it has little in memory. It adds to the linker's own script; what
 * is missing here costs some memory and breaks nothing.
 *
 * An idle daemon: the kernel maps code in pieces of 64 KiB around each page
 * that is touched, and each timer steps every part of the node and asks it for
 * its next deadline. The list was found by the page faults of an idle daemon
 * (perf record -e page-faults); make bench shows what it is worth.
 */
SECTIONS
{
	.text.idle :
	{
		*(.text.*_deadline .text.*_is_due .text.on_prepare .text.on_turn)
		*(.text.*_take_told .text.*_take_locked .text.now)
		*libcore_node.a:parts.o(.text.*)
		*(.text.*_tick .text.*_step .text.*_next .text.*_reads)
		*(.text.*_drain)
		*(.text.inbox_* .text.log_counts .text.effect_step_begin)
		*(.text.raft_quorum* .text.raft_role .text.state_count)
		*(.text.view_changed .text.view_names .text.allocator_may_grow)
		*(.text.rotate_at_ns .text.raft_is_voter .text.map_get)
		*(.text.free_orders .text.table_found)
		*(.text.dispatcher_net_sen? .text.egress_lacks)
		*(.text.raft_members_voters .text.consensus_leader)
		*(.text.dispatch_update_leadership .text.write_counts)
		*(.text.controllers_has_encrypted .text.egress_make_timeouts)
		*libcore_base.a:err.o(.text.*)
		*libcore_base.a:mem.o(.text.*)
		*libcore_base.a:str.o(.text.*)
		*libcore_base.a:ip.o(.text.*)
		*libcore_overlay.a:fact.o(.text.*)
		*libcore_overlay.a:reconcile.o(.text.*)
		*libnet_netlink.a:*(.text.*)
		*libnet_overlay.a:*(.text.*)
		*libnet_egress.a:repair.o(.text.*)
		*libmnl.a:*(.text .text.*)
		*libev.a:*(.text .text.*)
		*libc.a:malloc.o(.text .text.*)
		*libc.a:vfprintf-internal.o(.text .text.*)
		*libc.a:dcigettext.o(.text .text.*)
		*libc.a:tsearch.o(.text .text.*)
		*libc.a:strops.o(.text .text.*)
		*libc.a:*snprintf*.o(.text .text.*)
		*libc.a:str*cmp-[ae]*.o(.text .text.*)
		*libc.a:str*len-[ae]*.o(.text .text.*)
		*libc.a:strchrnul-[ae]*.o(.text .text.*)
		*libc.a:stpcpy-[ae]*.o(.text .text.*)
		*libc.a:mem*-*erms.o(.text .text.*)
		*libc.a:pthread_mutex_lock.o(.text .text.*)
		*libc.a:pthread_mutex_unlock.o(.text .text.*)
		*libc.a:pthread_rwlock_??lock.o(.text .text.*)
		*libc.a:futex-internal.o(.text .text.*)
		*libc.a:cancellation.o(.text .text.*)
		*libc.a:open*.o(.text .text.*)
		*libc.a:readdir*.o(.text .text.*)
		*libc.a:getdents*.o(.text .text.*)
		*libc.a:read.o(.text .text.*)
		*libc.a:close.o(.text .text.*)
		*libc.a:socket.o(.text .text.*)
		*libc.a:bind.o(.text .text.*)
		*libc.a:sendto.o(.text .text.*)
		*libc.a:recvfrom.o(.text .text.*)
		*libc.a:setsockopt.o(.text .text.*)
		*libc.a:ioctl.o(.text .text.*)
		*libc.a:poll.o(.text .text.*)
		*libc.a:epoll_wait.o(.text .text.*)
		*libc.a:clock_gettime.o(.text .text.*)
		*libc.a:gettimeofday.o(.text .text.*)
		*libc.a:f*stat*.o(.text .text.*)
		*libc.a:*brk.o(.text .text.*)
		*libc.a:*locale*.o(.text .text.*)
		*libc.a:err*.o(.text .text.*)
	}
}
INSERT BEFORE .text;

/*
 * Tables of pointers are written at each start, for the address that the
 * binary got: they are each process's own. These a supervisor never reads, and
 * gives back: see exec/os/mem_trim.c.
 */
SECTIONS
{
	.data.rel.ro.others : ALIGN(4096)
	{
		slim_begin = .;
		*libnet_cli.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_agent.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_api.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_manager.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_node.a:*(.data.rel.ro .data.rel.ro.*)
		. = ALIGN(4096);
		slim_end = .;
	}
}
INSERT BEFORE .data.rel.ro;
