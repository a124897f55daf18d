/* files.c - the files of the page, which the Makefile compresses. */
#include "net/ui/ui.h"

#include "core/base/base.h"

#define EMBED(name, file)                                                      \
	__asm__(".pushsection .rodata." #name ",\"a\"\n" #name "_start:\n"     \
		".incbin \"" file ".gz\"\n" #name "_end:\n.popsection\n");     \
	extern const unsigned char name##_start[], name##_end[];

EMBED(page_html, "index.html")
EMBED(page_css, "page.css")
EMBED(page_js, "page.js")
EMBED(actions_js, "actions.js")
EMBED(applications_js, "applications.js")
EMBED(commands_js, "commands.js")
EMBED(doctor_js, "doctor.js")
EMBED(log_js, "log.js")
EMBED(panel_js, "panel.js")
EMBED(parts_js, "parts.js")
EMBED(problems_js, "problems.js")
EMBED(stack_js, "stack.js")
EMBED(views_js, "views.js")
EMBED(terminal_js, "terminal.js")
EMBED(icon_svg, "icon.svg")

#define ROW(path, type, name)                                                  \
	{                                                                      \
		path, type, name##_start, name##_end                           \
	}

const struct ui_file ui_files[] = {
	ROW("", "text/html; charset=utf-8", page_html),
	ROW("page.css", "text/css; charset=utf-8", page_css),
	ROW("page.js", "text/javascript; charset=utf-8", page_js),
	ROW("actions.js", "text/javascript; charset=utf-8", actions_js),
	ROW("applications.js", "text/javascript; charset=utf-8",
	    applications_js),
	ROW("commands.js", "text/javascript; charset=utf-8", commands_js),
	ROW("doctor.js", "text/javascript; charset=utf-8", doctor_js),
	ROW("log.js", "text/javascript; charset=utf-8", log_js),
	ROW("panel.js", "text/javascript; charset=utf-8", panel_js),
	ROW("parts.js", "text/javascript; charset=utf-8", parts_js),
	ROW("problems.js", "text/javascript; charset=utf-8", problems_js),
	ROW("stack.js", "text/javascript; charset=utf-8", stack_js),
	ROW("views.js", "text/javascript; charset=utf-8", views_js),
	ROW("terminal.js", "text/javascript; charset=utf-8", terminal_js),
	ROW("icon.svg", "image/svg+xml", icon_svg),
};
const size_t ui_file_count = ARRAY_LEN(ui_files);
