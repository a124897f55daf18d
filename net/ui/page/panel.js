// panel.js - the panel of a task: its facts, its log and a shell.
'use strict';

let leave = () => {}; // ends what the panel's tab does
/** @type {Element | null} */
let focusBefore = null;

/** @param {[string, Child][]} list */
const rows = (list) => make('dl', {}, ...list.filter(([, v]) => v)
	.flatMap(([k, v]) => [make('dt', { textContent: k }), make('dd', {}, v)]));

// Each entry leads to its task's log.
/** @param {Task[]} list @param {(t: Task) => string} name */
const earlier = (list, name) => make('ul', { className: 'past' }, ...list.map((t) => make('li', {},
	make('button', { type: 'button', onclick: () => show(t.ID),
		textContent: `${name(t)} on ${hostName(t.Node)}, ${ago(t.SinceMs)}` }),
	make('span', { className: 'quiet', textContent: t.Err || '' }))));

/** @param {Task} t */
function aboutTask(t) {
	const past = tasksOfSlot(t).filter((o) => o.ID !== t.ID && FINAL.has(o.State)).sort((a, b) => b.Made - a.Made);
	return [
		rows([
			['State', `${taskState(t)}, ${ago(t.SinceMs)}`],
			['Reason', t.Err || (t.State === 'running' ? '' : t.Message)],
			['Exit code', String(t.ExitCode || '')],
			['Host', cardOf(t) === waiting ? 'none yet' : hostLink(t.Node)],
			['Service', services.has(t.Service) && link('services', must(services.get(t.Service)).data.Name)],
			['Image', image(t)],
			['Version', t.Current ? '' : 'from before the last update'],
			['Task', t.ID],
			['Container', t.Container && t.Container.slice(0, 12)],
		]),
		past.length > 0 && make('h3', { textContent: 'Earlier tasks' }),
		past.length > 0 && earlier(past, (o) => o.State),
	];
}

let drawn = '';
function drawAbout() {
	const item = shown && tasks.get(shown.id);
	if (shown) {
		drawTabs();
		flag($('panel-title').children[0], 'idle', !item || taskState(item.data) !== 'running');
	}
	if (!shown || shown.tab !== 'About')
		return;
	if (!item) { // the last state stays
		if (!drawn.endsWith('gone'))
			$('view').prepend(make('p', { className: 'warn', textContent: 'This was removed.' }));
		drawn = 'gone';
		return;
	}
	const fresh = make('div', {}, ...aboutTask(item.data).filter(Boolean));
	if (fresh.textContent !== drawn) { // a selected text stays selected
		const at = [...$('view').querySelectorAll('button')].findIndex((b) => b === document.activeElement);
		$('view').replaceChildren(fresh);
		if (at >= 0)
			(fresh.querySelectorAll('button')[at] || $('panel')).focus({ preventScroll: true });
	}
	drawn = fresh.textContent;
}

// A task gets its container while it is shown, and keeps the tab that is open.
function drawTabs() {
	const { id, tab: chosen } = must(shown), d = tasks.get(id)?.data;
	const names = ['About', d?.Container && may('task-logs') && 'Log', d?.Container && d.State === 'running' && may('shell') && 'Shell'].filter(Boolean);
	const old = [...$('tabs').children].map((b) => b.textContent);
	if (!d || names.join() === old.join() || !names.includes(chosen))
		return;
	$('tabs').hidden = names.length === 1;
	$('tabs').replaceChildren(...names.map((n) => make('button', {
		type: 'button', role: 'tab', textContent: n, ariaSelected: String(n === chosen),
		onclick: () => tab(n),
	})));
}

/** @param {string} name */
function tab(name) {
	const t = tasks.get(shown?.id)?.data;
	leave();
	leave = () => {};
	must(shown).tab = name;
	drawn = '';
	drawTabs();
	for (const b of $('tabs').children)
		b.ariaSelected = String(b.textContent === name);
	$('view').replaceChildren();
	$('view').className = name === 'About' ? '' : name.toLowerCase();
	flag($('panel'), 'wide', name !== 'About');
	if (name === 'Log' && t)
		leave = followLog(`tasks/${t.ID}`, $('view'));
	else if (name === 'Shell' && t)
		leave = openShell(t);
	else
		drawAbout();
}

/** @param {string} id */
function show(id) {
	const t = taskOf(id);
	if (!shown)
		focusBefore = document.activeElement;
	mark(false);
	shown = { id, tab: '' };
	mark(true);
	$('panel-title').replaceChildren(make('span', { className: 'mark' }), taskName(t, true));
	colour($('panel-title'), t.Service);
	$('panel').hidden = false;
	flag(document.body, 'open', true);
	tab('About');
	$('panel').focus({ preventScroll: true });
}

/** @param {boolean} on */
function mark(on) {
	if (shown && tasks.has(shown.id))
		must(tasks.get(shown.id)).box.ariaCurrent = on ? 'true' : null;
}

function hide() {
	if (!shown)
		return;
	leave();
	leave = () => {};
	mark(false);
	shown = null;
	$('panel').hidden = true;
	flag(document.body, 'open', false);
	if (focusBefore instanceof HTMLElement && focusBefore.isConnected)
		focusBefore.focus({ preventScroll: true });
}

// ---- shells -------------------------------------------------------------

/** @param {Task} t */
function openShell(t) {
	const address = new URL(`shell?container=${t.Container}`, document.baseURI);
	address.protocol = address.protocol.replace('http', 'ws');
	const socket = new WebSocket(address);
	const screen = new Terminal($('view'), (keys) => socket.readyState === 1 && socket.send(keys),
		(lines, columns) => socket.readyState === 1 && socket.send(`${lines} ${columns}`));
	let ended = false;
	/** @param {string} why */
	const end = (why) => {
		if (ended)
			return;
		ended = true;
		screen.write(`\r\n${why}\r\n`);
		screen.input.disabled = true; // the keys are the page's again
		$('panel').focus({ preventScroll: true });
	};
	socket.binaryType = 'arraybuffer';
	socket.onopen = () => screen.fit(true);
	socket.onmessage = (m) => typeof m.data === 'string' ? end(m.data) : screen.write(m.data);
	socket.onclose = () => end('The connection was lost.');
	return () => {
		ended = true;
		socket.close();
		screen.end();
	};
}

$('close').addEventListener('click', hide);
