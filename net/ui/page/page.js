// page.js - the cluster's state and the overview. It asks for
// what has changed since its last question (core/api/overview.c), and
// touches only those elements. views.js has the other views.
// Names, errors and logs come from users: they are only ever put into
// textContent.
'use strict';

const PAUSE_MS = 250; // many changes at once
const POLL_MS = 1000; // after an answer that did not wait
const HIDDEN_MS = 5000; // the page is in the background
const ASK_MS = 15000;   // the daemon waits 10 s for a leader
const LATE_MS = 6000;   // an answer takes at most 2 s, unless something is wrong
const OLD_MS = 20000;   // a host's numbers; it reports them every 5 s
const MANY = 150;       // tasks, from which on they are drawn smaller
const MOVES = 60;       // tasks that move at once; more only appear
// Of services. Green, amber and red are reserved for states.
const HUES = [210, 230, 250, 270, 290, 310, 330];

// Returns a value that cannot be missing.
/** @template T @param {T} value */
function must(value) {
	if (value == null)
		throw new TypeError('The console has lost track of the cluster. Reload it.');
	return value;
}

/** @template {string} K @param {K} id */
const $ = (id) => /** @type {Elements[K]} */ (document.getElementById(id));
/** @param {Element} e */
const childrenOf = (e) => /** @type {HTMLElement[]} */ ([...e.children]);
/** @param {Element} e */
const boxesIn = (e) => /** @type {HTMLElement[]} */ ([...e.querySelectorAll('.task')]);
/** @type {(e: Event, selector: string) => HTMLElement | null} */
const around = (e, selector) => e.target instanceof Element ? e.target.closest(selector) : null;
/** @param {unknown} caught */
const failure = (caught) => /** @type {Error & { status?: number }} */ (caught);

const board = $('hosts');
// Each is by ID. A task may have no node or no service.
/** @type {Map<string | undefined, Card<Host>>} */
const nodes = new Map();
/** @type {Map<string | undefined, ServiceRow>} */
const services = new Map();
/** @type {Map<string | undefined, TaskBox>} */
const tasks = new Map();
/** @type {Map<string, Set<string>>} */
const slots = new Map(); // service and slot -> IDs of its tasks
/** @param {string | undefined} id */
const taskOf = (id) => must(tasks.get(id)).data;
/** @param {Task} t */
const tasksOfSlot = (t) => [...must(slots.get(slotOf(t)))].map(taskOf);
let index = 0;
// The owner's page is below its token. The server enforces the difference.
const hasToken = /^\/[0-9a-f]{32}\/$/.test(location.pathname);
let only = '';      // ID of the service whose tasks are highlighted
/** @type {{ id: string, tab: string } | null} */
let shown = null;   // the task in the panel

const FINAL = new Set(['complete', 'shutdown', 'failed', 'rejected', 'orphaned', 'remove']);
/** @type {Words} */
const SIGNS = { // of states that are not just running
	new: '…', pending: '…', allocated: '…', assigned: '…', accepted: '…',
	preparing: '↓', ready: '…', starting: '↑', complete: '✓', shutdown: '■',
	failed: '✕', rejected: '✕', orphaned: '?', unreachable: '?', unhealthy: '!', paused: '‖',
	unknown: '?', stopping: '■', remove: '■',
};
/** @type {Record<string, [text: string, tone: string]>} */
const UPDATES = {
	updating: ['Updating', ''],
	paused: ['The update is paused', 'bad'],
	rollback_started: ['Rolling back', 'warn'],
	rollback_paused: ['The rollback is paused', 'bad'],
	rollback_completed: ['Rolled back', 'warn'],
};

/** @template {keyof Tags} K @param {K} tag @param {Partial<Tags[K]>} [props] @param {...Child} children */
function make(tag, props, ...children) {
	const e = document.createElement(tag);
	Object.assign(e, props);
	e.append(...children.filter((c) => c != null && c !== false));
	return e;
}

// Changes nothing if it is the same, so that nothing is laid out again.
/** @param {Node} e @param {string} text */
function say(e, text) {
	if (e.textContent !== text)
		e.textContent = text;
}

/** @param {Element} e @param {string} name @param {unknown} on */
function flag(e, name, on) {
	if (e.classList.contains(name) !== Boolean(on))
		e.classList.toggle(name, Boolean(on));
}

/** @param {number} n @param {string} word */
const count = (n, word) => `${n} ${word}${n === 1 ? '' : 's'}`;

// ---- what things are called ---------------------------------------------

/** @param {Service} s */
function shortName(s) {
	const prefix = s.Stack + '_';
	return s.Stack && s.Name.startsWith(prefix) ? s.Name.slice(prefix.length) : s.Name;
}

// Without its stack's name, unless another service would look the same.
/** @param {Service} s */
function serviceName(s) {
	const short = shortName(s);
	for (const o of services.values())
		if (o.data.Name !== s.Name && shortName(o.data) === short)
			return s.Name;
	return short;
}

/** @param {Task} t @param {boolean} [full] */
function taskName(t, full) {
	const s = services.get(t.Service);
	const name = s ? (full ? s.data.Name : serviceName(s.data)) : t.Name || t.ID.slice(0, 12);
	return t.Slot ? `${name}.${t.Slot}` : name;
}

// Returns "running" only for a task that is known to do its work.
/** @param {Task} t */
function taskState(t) {
	const host = nodes.get(t.Node)?.data.State ?? 'down';
	if (t.Node && !FINAL.has(t.State) && host !== 'ready')
		return host === 'down' ? 'unreachable' : 'unknown';
	if (t.State !== 'running')
		return t.State;
	if (t.Message === 'paused')
		return 'paused';
	if (t.Health === 'unhealthy' || t.Health === 'starting')
		return t.Health;
	return t.Wanted && !isStopped(t) ? 'running' : 'stopping';
}

/** @param {Task} t */
function taskTone(t) {
	const state = taskState(t);
	if (isBad(t) || state === 'unreachable')
		return 'bad';
	return state === 'running' ? 'good' : FINAL.has(state) ? 'quiet' : 'warn';
}

/** @param {string | undefined} id */
const hostName = (id) => nodes.get(id)?.data.Name ?? (id ? id.slice(0, 12) : 'no host');
/** @param {Task} t */
const isStopped = (t) => services.get(t.Service)?.data.Stopped;
// A slot whose last task has ended on its own shows how, while its host exists.
/** @param {Task} t */
const isShown = (t) => !FINAL.has(t.State) ||
	!isStopped(t) && (!t.Node || nodes.has(t.Node)) && (t.Wanted || t.State !== 'shutdown' && isNewest(t));
/** @param {Task} t */
const isBad = (t) => ['failed', 'rejected', 'orphaned', 'unhealthy'].includes(taskState(t));

/** @param {Task | Service} o */
function image(o) {
	const [name, digest = o.Digest] = (o.Image || '').split('@sha256:');
	return digest ? `${name} (${digest.slice(0, 7)})` : name;
}

/** @param {number} ms */
function ago(ms) {
	const s = Math.max(0, Math.round((Date.now() - ms) / 1000));
	for (const [word, size] of Object.entries({ day: 86400, hour: 3600, minute: 60 }))
		if (s >= size)
			return `${count(Math.floor(s / size), word)} ago`;
	return s < 5 ? 'just now' : `${s} seconds ago`;
}

// A service keeps its hue while the page is open, and usually afterwards.
/** @param {string} name */
function hueOf(name) {
	const taken = new Set([...services.values()].map((s) => s.hue));
	let at = 0;
	for (const c of name)
		at = (at * 31 + must(c.codePointAt(0))) % HUES.length;
	for (let i = 0; i < HUES.length && taken.has(HUES[at]); i++)
		at = (at + 3) % HUES.length;
	return HUES[at];
}

/** @param {HTMLElement} e @param {string | undefined} id */
const colour = (e, id) => e.style.setProperty('--hue', String(services.get(id)?.hue ?? 250));

// ---- hosts --------------------------------------------------------------

/** @template T @param {T} data @param {string} [id] @returns {Card<T>} */
function makeCard(data, id) {
	const name = make('span', { className: 'name' }), role = make('small'), about = make('p');
	const none = make('p', { className: 'none', textContent: 'no tasks' });
	const list = make('div', { className: 'tasks' }, none);
	const head = make('button', { type: 'button', onclick: () => go('hosts', hostKey(must(nodes.get(id)).data)) },
		make('h3', {}, name, role), about);
	const meters = make('div', { className: 'meters' });
	return { data, boxes: 0, name, role, about, none, list, head, meters, card: make('article', { className: 'host' }, head, meters, list) };
}

/** @param {Host} d */
function nodeState(d) {
	if (d.State !== 'ready')
		return d.State;
	if (d.Reachability === 'unreachable')
		return 'unreachable manager';
	return { drain: 'drained', pause: 'paused' }[d.Availability] || '';
}

/** @param {Host} d */
const isAway = (d) => d.State !== 'ready' || d.Reachability === 'unreachable';
/** @param {number} bytes */
const size = (bytes) => bytes >= 2 ** 30 ? `${Math.round(bytes / 2 ** 30)} GB` : `${Math.round(bytes / 2 ** 20)} MB`;
/** @param {Host} d */
const power = (d) => `${count(Math.round(d.NanoCPUs / 1e9), 'CPU')}, ${size(d.MemoryBytes)}`;

// Returns the share in use and a remark, for the processor, memory and disks.
/** @param {Host} d @returns {Record<string, [percent?: number, detail?: string]>} */
function loadOf({ Usage: u, MemoryBytes: all }) {
	/** @param {Disk} [disk] @returns {[number?, string?]} */
	const space = (disk) => disk ? [disk.Percent, `${size(disk.FreeBytes)} free`] : [];
	return {
		CPU: u ? [u.CPUPermille / 10] : [],
		Memory: u && all ? [100 * u.MemoryBytes / all, `${size(u.MemoryBytes)} of ${size(all)}`] : [],
		Disk: space(u?.Disk),
		...u?.Volumes && { Volumes: space(u.Volumes) },
	};
}

/** @param {Host} d */
function metersOf(d) {
	const age = d.Usage?.AgeMs ?? 0, isOld = age > OLD_MS;
	return [...Object.entries(loadOf(d)).map(([title, [percent, detail]]) => meter(title, percent, detail, isOld)),
		isOld && make('p', { className: 'warn' }, `measured ${ago(Date.now() - age)}`)].filter(Boolean);
}

/** @param {Host[]} list */
function takeNodes(list) {
	const seen = new Set(), first = nodes.size === 0;
	let changed = false;
	for (const d of list.sort((a, b) => a.Name.localeCompare(b.Name, 'en', { numeric: true }))) {
		const n = nodes.get(d.ID) || makeCard(d, d.ID);
		const turned = n.data.State !== d.State;
		changed ||= turned || isAway(n.data) !== isAway(d) || !nodes.has(d.ID);
		n.data = d;
		seen.add(d.ID);
		say(n.name, d.Name);
		say(n.role, d.Leader ? 'leader' : d.Role === 'manager' ? 'manager' : '');
		say(n.about, nodeState(d) || power(d));
		patch(n.meters, metersOf(d));
		flag(n.about, 'bad', isAway(d));
		flag(n.card, 'down', isAway(d));
		flag(n.card, 'away', isAway(d) || d.Availability === 'drain');
		if (!nodes.has(d.ID))
			board.insertBefore(n.card, [...nodes.values()]
				.filter((o) => o.data.Name.localeCompare(d.Name, 'en', { numeric: true }) > 0)
				.sort((a, b) => a.data.Name.localeCompare(b.data.Name, 'en', { numeric: true }))
				.map((o) => o.card)[0] || null);
		nodes.set(d.ID, n);
		for (const box of turned ? boxesIn(n.list) : [])
			drawBox(taskOf(box.dataset.id), box);
	}
	for (const [id, n] of nodes)
		if (!seen.has(id)) {
			n.card.remove();
			nodes.delete(id);
			changed = true;
		}
	if (changed && !first)
		outdateChecks();
}

// Tasks that no host has yet, or whose host was removed.
const waiting = makeCard({ Name: 'Waiting for a host' });
waiting.name.textContent = waiting.data.Name;
waiting.card.classList.add('away', 'queue');
waiting.head.disabled = true;
/** @param {Task} t */
const cardOf = (t) => nodes.get(t.Node) || waiting;

// ---- services -----------------------------------------------------------

/** @param {Service} d @returns {ServiceRow} */
function makeRow(d) {
	const s = {
		data: d, hue: hueOf(d.Name), running: 0, wanted: 0, current: 0, done: 0, state: '',
		mark: make('span', { className: 'mark' }),
		name: make('span', { className: 'name' }),
		count: make('span', { className: 'count' }),
		more: make('span', { className: 'more' }),
		bar: make('progress', { hidden: true, max: 1 }),
	};
	const button = make('button', { type: 'button', onclick: () => go('services', d.Name),
		onpointerenter: () => choose(d.ID), onfocus: () => choose(d.ID),
		onpointerleave: () => choose(''), onblur: () => choose('') },
		s.mark, s.name, s.count, s.bar, s.more);
	button.style.setProperty('--hue', String(s.hue));
	return { ...s, row: make('li', {}, button) };
}

/** @param {Service[]} list */
function takeServices(list) {
	for (const d of list.sort((a, b) => a.Name < b.Name ? -1 : 1)) {
		const s = services.get(d.ID) || makeRow(d);
		s.data = d;
		say(s.name, d.Name);
		services.set(d.ID, s);
		if (!s.row.isConnected)
			$('services').insertBefore(s.row, [...$('services').children].find(
				(e) => must(e.querySelector('.name')).textContent > d.Name) || null);
	}
}

/** @param {Service} d */
const isJob = (d) => d.Mode.endsWith('job');
/** @param {Port} p */
const portText = (p) => `${p.HostIP ? p.HostIP + ':' : ''}${p.Published || '?'}→${p.Target}${p.Protocol === 'tcp' ? '' : '/' + p.Protocol}`;

/** @param {ServiceRow} s */
function drawService(s) {
	const d = s.data;
	const all = d.Mode.startsWith('replicated') ? Math.max(d.Replicas, isJob(d) ? 0 : s.wanted) : s.wanted;
	const hasFinished = s.state === 'finished' && !isJob(d);
	// That state lasts until the service itself is updated again.
	const isPast = d.Update?.State === 'rollback_completed' && !problemOf('service', d.Name);
	const update = !d.Stopped && !isPast && d.Update && UPDATES[d.Update.State];
	const moves = !d.Stopped && d.Update && ['updating', 'rollback_started'].includes(d.Update.State);
	say(s.count, d.Stopped ? 'stopped' : hasFinished ? 'finished' : `${isJob(d) ? s.done : s.running}/${isJob(d) ? all : d.Mode === 'replicated' ? d.Replicas : all}`);
	flag(s.count, 'quiet', d.Stopped || hasFinished);
	flag(s.count, 'bad', s.state === 'down');
	flag(s.count, 'warn', s.state === 'degraded' && !moves);
	flag(s.mark, 'idle', s.running === 0 || s.state === 'down');
	s.moves = moves;
	s.bar.hidden = !moves;
	if (moves)
		s.bar.value = all ? s.current / all : 1;
	say(s.more, [
		update && (moves ? `${update[0]}: ${s.current} of ${all}` : update[0]),
		d.Ports.length > 0 && d.Ports.map(portText).join(', '),
	].filter(Boolean).join(' · ') || image(d));
	flag(s.more, 'plain', !update && d.Ports.length === 0);
	flag(s.more, 'warn', update && update[1] === 'warn');
	flag(s.more, 'bad', update && update[1] === 'bad');
}

// The leader judges the services (core/api/problems/standing.h), except one of
// the previous release.
/** @param {Overview['States']} states */
function drawServices(states) {
	for (const s of services.values()) {
		const state = states ? states[s.data.ID] ?? 'running' : 'unknown';
		if (s.state && s.state !== state)
			outdateLists(); // such as its routes
		s.state = state;
		s.running = s.wanted = s.current = s.done = 0;
	}
	let running = 0, bad = 0;
	for (const { data: t } of tasks.values()) {
		const s = services.get(t.Service);
		const runs = taskState(t) === 'running';
		running += Number(runs);
		bad += Number(isShown(t) && isBad(t));
		if (!s || !t.Wanted)
			continue;
		s.wanted++;
		s.running += Number(runs);
		s.done += Number(t.State === 'complete');
		s.current += Number(runs && t.Current);
	}
	for (const s of services.values())
		drawService(s);
	const down = dataOf(nodes).filter((d) => d.State === 'down').length;
	const hosts = down > 0 ? `${down} of ${count(nodes.size, 'host')} down` : count(nodes.size, 'host');
	say($('sum'), [bad > 0 && `${bad} failing`, hosts, `${running} running`].filter(Boolean).join(' · '));
	$('none').hidden = services.size > 0;
}

// ---- tasks --------------------------------------------------------------

/** @param {Task} t */
function slotOf(t) {
	return t.Service ? `${t.Service} ${t.Slot || t.Node}` : t.ID;
}

/** @param {Task} t */
const order = (t) => [taskName(t, true).replace(/\.\d+$/, ''), t.Slot || 0, t.Made];
/** @param {Task} a @param {Task} b */
function isBefore(a, b) {
	const x = order(a), y = order(b);
	const i = x.findIndex((v, at) => v !== y[at]);
	return i >= 0 && x[i] < y[i];
}

/** @param {Task} t */
const isNewest = (t) => !tasksOfSlot(t).some((o) => o.Made > t.Made);

/** @param {string} id */
function makeBox(id) {
	const box = make('button', { type: 'button', tabIndex: -1 }, make('span'), make('b'), make('i'));
	box.dataset.id = id;
	return box;
}

/** @param {Task} t @param {HTMLElement} box */
function drawBox(t, box) {
	const state = taskState(t);
	const host = cardOf(t);
	say(box.children[0], taskName(t).replace(/\.\d+$/, ''));
	say(box.children[1], t.Slot ? `.${t.Slot}` : ''); // is never cut off
	say(box.children[2], SIGNS[state] || '');
	const name = `${taskName(t, true)}, ${state}${host === waiting ? '' : ` on ${host.data.Name}`}`;
	if (box.title !== name)
		box.title = box.ariaLabel = name;
	const cls = ['task', { good: 'runs', bad: 'bad', warn: 'wait', quiet: 'ended' }[taskTone(t)],
		!t.Current && 'old', isDim(t, host) && 'dim'].filter(Boolean).join(' ');
	if (box.className !== cls)
		box.className = cls;
	colour(box, t.Service);
}

/** @param {TaskBox} task @param {Card} card */
function place(task, card) {
	const before = childrenOf(card.list).find((e) => e.dataset.id && e !== task.box &&
		isBefore(task.data, taskOf(e.dataset.id)));
	card.list.insertBefore(task.box, before || null);
	task.card = card;
	card.boxes++;
}

/** @param {TaskBox} task */
function unplace(task) {
	if (!task.card)
		return;
	task.box.remove();
	task.card.boxes--;
	task.card = null;
}

// The box of a slot's former task, from which the new one comes.
/** @param {Task} t */
function formerPlace(t) {
	for (const id of slots.get(slotOf(t)) || []) {
		const other = tasks.get(id);
		if (id !== t.ID && other && other.card)
			return other.box.getBoundingClientRect();
	}
	return null;
}

/** @param {HTMLElement} box @param {DOMRect | null} from @param {DOMRect} to */
function fly(box, from, to) {
	if (from)
		box.animate([{ transform: `translate(${from.x - to.x}px, ${from.y - to.y}px)`, zIndex: 1 },
			{ transform: 'none' }], { duration: 450, easing: 'ease-in-out' });
	else
		box.animate([{ opacity: 0, transform: 'scale(.8)' }, {}], { duration: 250, easing: 'ease-out' });
}

/** @param {string | undefined} id */
function forget(id) {
	const task = tasks.get(id);
	if (!task)
		return;
	const key = slotOf(task.data);
	unplace(task);
	tasks.delete(id);
	slots.get(key)?.delete(task.data.ID);
	if (slots.get(key)?.size === 0)
		slots.delete(key);
}

/** @param {Task[]} list @param {boolean} first */
function takeTasks(list, first) {
	/** @type {Set<TaskBox>} */
	const changed = new Set();
	for (const t of list) {
		const task = tasks.get(t.ID) || { data: t, box: makeBox(t.ID) };
		const before = slotOf(task.data), key = slotOf(t);
		const slot = slots.get(key) || new Set();
		if (before !== key)
			slots.get(before)?.delete(t.ID);
		task.data = t;
		tasks.set(t.ID, task);
		slots.set(key, slot.add(t.ID));
		for (const id of slot) // a new task hides the one before
			changed.add(must(tasks.get(id)));
	}
	const fresh = [...changed].filter((task) => isShown(task.data) && task.card !== cardOf(task.data));
	const moves = !first && fresh.length <= MOVES && !matchMedia('(prefers-reduced-motion: reduce)').matches;
	const from = moves ? fresh.map((task) => task.card ? task.box.getBoundingClientRect() : formerPlace(task.data)) : [];
	if (first) // so that each goes to the end
		fresh.sort((a, b) => isBefore(a.data, b.data) ? -1 : 1);
	for (const task of changed)
		if (!isShown(task.data))
			unplace(task);
	for (const task of fresh) {
		unplace(task);
		place(task, cardOf(task.data));
	}
	for (const task of changed)
		drawBox(task.data, task.box);
	const to = from.map((rect, i) => fresh[i].box.getBoundingClientRect());
	from.forEach((rect, i) => fly(fresh[i].box, rect, to[i]));
}

// ---- finding ------------------------------------------------------------

/** @param {Task} t @param {Card} host */
function isDim(t, host) {
	const text = $('find').value.trim().toLowerCase();
	return Boolean(services.has(only) && t.Service !== only ||
		text && !`${taskName(t, true)} ${host.data.Name} ${t.Image || ''} ${t.ID}`.toLowerCase().includes(text));
}

function highlight() {
	for (const { data, box, card } of tasks.values())
		if (card)
			flag(box, 'dim', isDim(data, card));
}

/** @param {string} id */
function choose(id) {
	only = id;
	highlight();
}

// ---- asking -------------------------------------------------------------

/** @param {string} path @param {AbortSignal} [signal] */
const ask = (path, signal) => send(`api/${path}`, { signal });

/** @param {string} address @param {RequestInit} options */
async function send(address, options) {
	let answer;
	try {
		answer = await fetch(address, options);
	} catch (e) {
		throw new Error(failure(e).name === 'TimeoutError' ? 'The cluster is not responding. Trying again …' :
			'The connection to "swarm ui" was lost. Trying again …');
	}
	if (answer.ok)
		return answer;
	const why = await answer.json().catch(() => ({}));
	throw Object.assign(new Error(why.message || `HTTP status ${answer.status}`), { status: answer.status });
}

// Passes the objects of a stream of JSON lines to put, as they come.
/** @template T @param {Response} answer @param {(list: T[]) => void} put */
async function readLines(answer, put) {
	const reader = must(answer.body).pipeThrough(new TextDecoderStream()).getReader();
	for (let rest = ''; ;) {
		const { done, value } = await reader.read();
		if (done)
			return;
		const lines = (rest + value).split('\n');
		rest = must(lines.pop());
		put(lines.filter(Boolean).map((l) => JSON.parse(l)));
	}
}

/** @param {Overview} answer @param {boolean} whole */
function take(answer, whole) {
	const first = tasks.size === 0;
	const all = whole ? [...answer.Services, ...answer.Tasks].map((o) => o.ID) : answer.All;
	takeNodes(answer.Nodes);
	if (all) {
		/** @type {Set<string | undefined>} */
		const there = new Set(all);
		for (const id of tasks.keys())
			if (!there.has(id))
				forget(id);
		for (const [id, s] of services)
			if (!there.has(id)) {
				s.row.remove();
				services.delete(id);
			}
	}
	takeServices(answer.Services);
	takeTasks(answer.Tasks, first);
	for (const task of tasks.values()) // whose host was removed
		if (task.card && task.card !== cardOf(task.data)) {
			unplace(task);
			drawBox(task.data, task.box);
			if (isShown(task.data))
				place(task, cardOf(task.data));
		}
	for (const n of [...nodes.values(), waiting])
		n.none.hidden = n.boxes > 0;
	if (waiting.boxes === 0)
		waiting.card.remove();
	else if (!waiting.card.isConnected)
		board.prepend(waiting.card);
	flag(board, 'many', tasks.size > MANY);
	index = answer.Index;
	drawServices(answer.States);
	drawAbout();
	if (!board.querySelector('[tabindex="0"]'))
		board.querySelector('.task')?.setAttribute('tabindex', '0');
}

let trouble = false;
async function poll() {
	const began = Date.now();
	const whole = trouble || index === 0;
	const query = whole ? '' : `&since=${index}&known=${services.size + tasks.size}&wait=${+!document.hidden}`;
	const before = index;
	const late = setTimeout(flag, LATE_MS, document.body, 'stale', true);
	const asking = readSession();
	let found = null;
	try {
		/** @type {Overview} */
		const answer = await (await ask(`swarm/overview?usage=1${query}`, AbortSignal.timeout(ASK_MS))).json();
		take(answer, whole);
		found = answer.Problems || [];
		trouble = false;
	} catch (e) {
		trouble = true;
		say($('trouble'), failure(e).message);
	}
	clearTimeout(late);
	$('trouble').hidden = !trouble;
	flag(document.body, 'stale', trouble);
	if (!session)
		await asking;
	keepChecksCurrent();
	await Promise.all([takeProblems(found).catch(() => {}), found && readApplications()]); // the next round asks again
	const pause = document.hidden ? HIDDEN_MS : trouble || index === before ? POLL_MS : 0;
	setTimeout(poll, Math.max(PAUSE_MS, pause - (Date.now() - began)));
	drawView();
}

// ---- keys ---------------------------------------------------------------

// One box can be reached with Tab, the others from there with the arrows.
/** @param {HTMLElement} box @param {string} key */
function step(box, key) {
	const all = boxesIn(board);
	const at = box.getBoundingClientRect();
	const side = { ArrowLeft: -1, ArrowRight: 1 }[key];
	let best = side && all[all.indexOf(box) + side], least = Infinity;
	for (const e of side ? [] : all) {
		const r = e.getBoundingClientRect();
		const down = (r.top - at.top) * (key === 'ArrowDown' ? 1 : -1);
		const far = down + Math.abs(r.left - at.left) * 3;
		if (down > 4 && far < least)
			best = e, least = far;
	}
	if (!best)
		return;
	box.tabIndex = -1;
	best.tabIndex = 0;
	best.focus();
}

board.addEventListener('click', (e) => {
	const box = around(e, '.task');
	if (box)
		show(must(box.dataset.id));
});
board.addEventListener('keydown', (e) => {
	const box = around(e, '.task');
	if (!box || !e.key.startsWith('Arrow'))
		return;
	e.preventDefault();
	step(box, e.key);
});
document.addEventListener('keydown', (e) => {
	if ($('action').open)
		return;
	const types = around(e, 'input, textarea');
	if (e.key === 'Escape' && !(types && types.closest('.shell')))
		hide();
	if (e.key === '/' && !types) {
		e.preventDefault();
		$('find').focus();
	}
});
$('find').addEventListener('input', highlight);
document.addEventListener('DOMContentLoaded', () => {
	openView();
	poll();
});
