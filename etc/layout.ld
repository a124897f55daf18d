/*
 * layout.ld - adds to the linker's own script.
 *
 * Tables of pointers are written at each start, for the address that the binary
 * got, so each process has its own copy. A container's supervisor never reads
 * those of these archives, and gives them back (exec/os/mem_trim.h).
 */
SECTIONS
{
	.data.rel.ro.others : ALIGN(4096)
	{
		slim_begin = .;
		*libnet_cli.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_agent.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_api.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_compose.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_manager.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_model.a:cert.o(.data.rel.ro .data.rel.ro.*)
		*libcore_model.a:job.o(.data.rel.ro .data.rel.ro.*)
		*libcore_model.a:objects_cluster.o(.data.rel.ro .data.rel.ro.*)
		*libcore_model.a:rollout.o(.data.rel.ro .data.rel.ro.*)
		*libcore_node.a:*(.data.rel.ro .data.rel.ro.*)
		*libcore_protocol.a:op.o(.data.rel.ro .data.rel.ro.*)
		*libcore_protocol.a:volume_report.o(.data.rel.ro .data.rel.ro.*)
		*libexec_copier.a:*(.data.rel.ro .data.rel.ro.*)
		*libexec_image.a:*(.data.rel.ro .data.rel.ro.*)
		*libnet_restic.a:*(.data.rel.ro .data.rel.ro.*)
		. = ALIGN(4096);
		slim_end = .;
	}
}
INSERT BEFORE .data.rel.ro;

/*
 * The kernel maps code in pieces of 64 KiB. Each turn of an idle daemon asks all
 * parts for their deadlines, so those functions stand together.
 */
SECTIONS
{
	.text.idle :
	{
		*(.text.*_deadline .text.*_is_due .text.on_turn .text.on_timer)
		*(.text.inbox_* .text.mailbox_* .text.mem_* .text.buf_*)
	}
}
INSERT BEFORE .text;
