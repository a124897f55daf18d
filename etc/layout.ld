/*
 * layout.ld - adds to the linker's own script.
 *
 * Tables of pointers are written at each start, for the address that the binary
 * got, so each process has its own copy. A container's supervisor never reads
 * those of these archives, and gives them back (exec/os/mem_trim.h).
 * "make shim-tables" fails if its code can reach one of them.
 */
SECTIONS
{
	.data.rel.ro.others : ALIGN(4096)
	{
		slim_begin = .;
		*libcore_*.a:*(.data.rel.ro*)
		*libexec_*.a:*(EXCLUDE_FILE(*:halt.o *:runtime.o) .data.rel.ro*)
		*libnet_*.a:*(EXCLUDE_FILE(*:link.o *:shim.o) .data.rel.ro*)
		*libarchive.a:*(.data.rel.ro*)
		*libbearssl.a:*(.data.rel.ro*)
		. = ALIGN(4096);
		slim_end = .;
	}
}
INSERT BEFORE .data.rel.ro;

/*
 * The kernel maps code in pieces of 64 KiB or more, so the functions that an idle
 * daemon runs stand together. The patterns take new ones that each turn calls.
 * A list that is out of date costs only memory: "make idle-code" writes it anew.
 */
SECTIONS
{
	.text.idle :
	{
		*(.text.*_deadline .text.*_is_due .text.on_turn .text.on_timer)
		*(.text.inbox_* .text.mailbox_* .text.mem_* .text.buf_*)
		INCLUDE etc/idle.ld
	}
}
INSERT BEFORE .text;
