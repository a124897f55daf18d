// views.js - the views and their addresses, #/VIEW and #/VIEW/NAME. A view is a
// function of the state in page.js and of the lists in commands.js.
'use strict';

const USAGE_MS = 15000; // asks every host
const EVENTS_MAX = 1000;

let here = { view: '', name: '' };
let following = { key: '', end() {} }; // the stream of this view

/** @param {string} what @param {string} name */
const missing = (what, name) => [heading(name), remark(`There is no ${what} with this name.`)];
/** @param {string} state @param {string[]} failures */
const stateText = (state, failures) => toned(failures.includes(state) && 'bad', state);
/** @template T @param {Map<unknown, { data: T }>} list @param {(data: T) => boolean} test */
const where = (list, test) => dataOf(list).filter(test);

// ---- tasks and services -------------------------------------------------

/** @param {Task[]} list */
function taskTable(list) {
	/** @param {Task} t */
	const rank = (t) => isShown(t) ? (taskState(t) === 'running' ? 1 : 0) : 2;
	const newest = list.filter((t) => !isShown(t) && isBad(t)).sort((a, b) => b.Made - a.Made).slice(0, 5);
	return table([...list.filter(isShown).sort((a, b) => rank(a) - rank(b) || (isBefore(a, b) ? -1 : 1)), ...newest], {
		Task: (t) => make('button', { type: 'button', className: 'link', onclick: () => show(t.ID) },
			taskName(t, true), !isShown(t) && toned('quiet', ' (earlier)')),
		State: (t) => toned(taskTone(t), taskState(t)),
		Host: (t) => hostLink(t.Node),
		Since: (t) => ago(t.SinceMs),
		Image: (t) => image(t) + (t.Current ? '' : ' (old version)'),
		Reason: (t) => t.Err,
	}, 'No tasks.');
}

/** @param {Service} d */
function serviceState(d) {
	const s = must(services.get(d.ID)), p = problemOf('service', d.Name);
	if (p)
		return toned('bad', (['down', 'degraded'].includes(s.state) ? `${s.state}: ` : '') + (HEADLINES[p.Kind] || kindText(p)));
	if (s.moves)
		return toned('warn', UPDATES[must(d.Update).State][0].toLowerCase());
	if (d.Stopped)
		return stateWord('stopped');
	if (isJob(d))
		return jobState(d);
	return s.state === 'stopped' ? toned('quiet', isScaledToZero(d) ? 'scaled to 0' : 'no tasks') : stateWord(s.state);
}

// A job shows what its tasks do.
/** @param {Service} d */
function jobState(d) {
	const own = where(tasks, (t) => t.Service === d.ID && t.Current && isShown(t)), tones = own.map(taskTone);
	if (tones.includes('warn') || tones.includes('bad'))
		return toned('warn', tones.includes('warn') ? 'waiting' : 'failing');
	return stateWord(tones.includes('good') ? 'running' : 'idle');
}

/** @param {Service} d */
const hasFinished = (d) => !isJob(d) && services.get(d.ID)?.state === 'finished';
/** @param {Service} d */
const isScaledToZero = (d) => d.Mode === 'replicated' && d.Replicas === 0;

/** @param {Service[]} list */
const serviceTable = (list) => table(list.sort(byName), {
	Service: (d) => link('services', d.Name),
	State: serviceState,
	Tasks: (d) => !d.Stopped && !hasFinished(d) && must(services.get(d.ID)).count.textContent,
	Mode: (d) => d.Mode,
	Image: image,
	Ports: (d) => d.Ports.map(portText).join(', '),
	URLs: urlsOf,
	'': (d) => buttons(isScaledToZero(d) && !d.Stopped && actionButton(ACTIONS.scaleUp, d)),
}, 'No services. "swarm service create" starts one.');

/** @param {number} n */
function bytesText(n) {
	const power = Math.min(4, Math.floor(Math.log2(n || 1) / 10));
	return `${+(n / 1024 ** power).toFixed(1)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

/** @param {Service} d */
const graphs = (d) => listed(`service usage --format json ${d.ID}`, (/** @type {Usage[]} */ [u]) => make('div', { className: 'graphs' },
	graph('Processor', u.MilliCPUs, (v) => `${(v / 10).toFixed(1)}%`, 50),
	graph('Memory', u.MemoryBytes, bytesText, 1),
	u.Missing.length > 0 && remark(`Without ${u.Missing.join(', ')}: no answer.`)), { everyMs: USAGE_MS });

/** @param {Service} d */
const runList = (d) => listed(`service runs --format json ${d.Name}`, (list) => table(list, {
	Run: (r) => r.Number,
	Result: (r) => stateText(r.Result, ['failed', 'timed-out', 'missed']),
	Due: (r) => Date.parse(r.Due) ? clock(Date.parse(r.Due)) : r.Due,
	Started: (r) => r.Started && ago(Date.parse(r.Started)),
	Duration: (r) => r.Duration,
	Reason: (r) => r.Reason,
}, 'No runs yet.'));

/** @param {Service} d */
const runTable = (d) => listed(specLine(d), (/** @type {Inspected[]} */ [{ Spec }]) => 'swarm.schedule' in (Spec.Labels || {}) ? runList(d) :
	remark(`No schedule. Tasks of the last run that are complete: ${must(services.get(d.ID)).count.textContent}.`));

/** @param {Service} d */
const specLine = (d) => `service inspect --format json ${d.ID}`;

/** @param {Amounts} [r] */
const amounts = (r) => [r?.MemoryBytes && `${bytesText(r.MemoryBytes)} of memory`, r?.NanoCPUs && count(r.NanoCPUs / 1e9, 'CPU'),
	r?.Pids && `${r.Pids} processes`].filter(Boolean).join(', ');

// A check may be the image's, so the tasks tell whether there is one.
/** @param {Service} d */
function healthOf(d) {
	const live = where(tasks, (t) => t.Service === d.ID && t.Wanted && !FINAL.has(t.State)), checkedOnes = live.filter((t) => t.Health);
	const good = checkedOnes.filter((t) => taskState(t) === 'running').length;
	if (checkedOnes.length === 0)
		return toned('quiet', live.some((t) => taskState(t) === 'running') ? 'no health check' : 'no tasks are running');
	return toned(good === live.length ? 'good' : 'bad', `${good} of ${live.length} healthy`);
}

// Values of variables may be passwords, so only their names are shown.
/** @param {Service} d */
const settings = (d) => listed(specLine(d), (/** @type {Inspected[]} */ [{ Spec: { TaskTemplate: { ContainerSpec: c, Resources: r } } }]) => rows([
	['Variables', c.Env?.map((v) => v.split('=')[0]).join(', ') || toned('quiet', session?.User.Role === 'viewer' ? 'hidden from viewers' : 'none')],
	['Mounts', lines((c.Mounts ?? []).map((m) => make('span', {}, `${m.Target} ← `,
		m.Type === 'volume' && m.Source ? link('volumes', m.Source) : m.Source || m.Type, m.ReadOnly && ' (read-only)'))) || toned('quiet', 'none')],
	['Files', [...c.Secrets ?? [], ...c.Configs ?? []].map((f) => f.File?.Name).filter(Boolean).join(', ')],
	['Limits', amounts(r?.Limits) || toned('quiet', 'none')],
	['Reserved', amounts(r?.Reservations)],
]));

/** @param {Service} d */
function serviceActions(d) {
	const reachable = where(tasks, (t) => t.Service === d.ID && isShown(t) && taskState(t) !== 'unreachable');
	if (d.Stopped || isJob(d))
		return [!d.Stopped && ACTIONS.run];
	return [isScaledToZero(d) ? ACTIONS.scaleUp : d.Mode === 'replicated' && ACTIONS.scale, reachable.length > 0 && ACTIONS.restart,
		rowsOf(specLine(d)).some((x) => x.PreviousSpec) && ACTIONS.rollBack];
}

/** @param {string} name */
function serviceView(name) {
	const s = serviceNamed(name);
	if (!s)
		return missing('service', name);
	const d = s.data;
	return [
		heading(name, ...serviceActions(d).map((a) => a && actionButton(a, d))),
		make('div', { className: 'summary' }, rows([
			['State', serviceState(d)],
			['Tasks', d.Stopped ? d.Mode : `${s.count.textContent}, ${d.Mode}`],
			['Health', !isJob(d) && !hasFinished(d) && healthOf(d)],
			['Image', image(d)],
			['Stack', d.Stack && link('stacks', d.Stack)],
			['URLs', urlsOf(d)],
			['Ports', d.Ports.map((p) => `${portText(p)}${p.Mode === 'host' ? ' (host)' : ''}`).join(', ')],
			['Update', d.Update && d.Update.State.replace('_', ' ')],
		]), graphs(d)),
		may(specLine(d)) && section('Settings', settings(d)),
		isJob(d) && may(`service runs --format json ${name}`) && section('Runs', runTable(d)),
		section('Tasks', taskTable(where(tasks, (t) => t.Service === d.ID))),
	];
}

// Hosts keep the log of a removed service, and find it by the name.
/** @param {string} id */
function followService(id) {
	const box = make('div', { className: 'log' });
	$('page-log').replaceChildren(make('h3', {}, 'Log'), box);
	$('page-log').hidden = false;
	flag($('page-log'), 'removed', !services.has(id));
	return followLog(`services/${encodeURIComponent(id)}`, box, services.has(id) ? where(tasks, (t) => t.Service === id).length : -1);
}

function jobsView() {
	const jobs = where(services, isJob).sort(byName);
	return [heading('Jobs'), jobs.length === 0 && remark('No jobs. "swarm service create --schedule" creates one.'),
		...jobs.map((d) => make('section', {},
			make('header', {}, make('h3', {}, link('services', d.Name), ' ', serviceState(d)), !d.Stopped && actionButton(ACTIONS.run, d)),
			runTable(d)))];
}

// ---- stacks and hosts ---------------------------------------------------

/** @param {string} stack */
const membersOf = (stack) => where(services, (d) => d.Stack === stack);

// Names the services that are not well. The public console has no applications.
/** @param {string} name */
function stackState(name) {
	const row = applications?.Applications?.find((x) => x.Name === name);
	const states = membersOf(name).sort(byName).map((d) => ({ service: shortName(d), e: serviceState(d) }));
	return lines([row && stateWord(row.State), ...states.filter(({ e }) => !row || ['bad', 'warn'].includes(e.className))
		.map(({ service, e }) => toned(e.className, `${service}: ${e.textContent}`))]);
}

const stacksView = () => [heading('Stacks'),
	table([...new Set(dataOf(services).map((d) => d.Stack))].filter(Boolean).sort(natural), {
		Stack: (name) => link('stacks', name),
		State: stackState,
		Services: (name) => membersOf(name).map(shortName).sort(natural).join(', '),
	}, 'No stacks. "swarm compose up -d" creates one from a compose file.')];

/** @param {string} name */
const stackView = (name) => membersOf(name).length === 0 ? missing('stack', name) : [
	heading(name, ...[membersOf(name).some((d) => d.Stopped) && ACTIONS.start, membersOf(name).some((d) => !d.Stopped && !isScaledToZero(d)) && ACTIONS.stop,
		rowsOf(historyLine(name)).filter(isRevision).length > 1 && ACTIONS.rollBackStack].map((a) => a && actionButton(a, { Name: name }))),
	serviceTable(membersOf(name)),
	routeSummary((r) => serviceNamed(r.Service)?.data.Stack === name),
	volumeSummary((v) => isOfStack(v, name)),
	historySection(name), pointSection(name), drillSection(name),
	section('Tasks', taskTable(where(tasks, (t) => services.get(t.Service)?.data.Stack === name)))];

/** @param {Host} d */
const hostRole = (d) => d.Leader ? 'manager, leader' : d.Role;

/** @param {Host} d */
function hostState(d) {
	const p = problemOf('node', d.Name);
	return toned(p || isAway(d) ? 'bad' : nodeState(d) ? 'warn' : 'good', nodeState(d) || (p ? kindText(p) : 'ready'));
}

const hostsView = () => [heading('Hosts'), table(dataOf(nodes).sort(byName), {
	Host: (d) => hostLink(d.ID),
	State: hostState,
	Role: hostRole,
	Tasks: (d) => String(must(nodes.get(d.ID)).boxes),
	Size: power,
	Load: (d) => make('div', { className: 'meters' }, ...metersOf(d)),
	Address: (d) => d.Addr,
	Version: (d) => d.Version,
})];

/** @param {string} name */
function hostView(name) {
	const found = where(nodes, (o) => o.ID === name || o.Name === name), [d] = found;
	if (found.length !== 1)
		return d ? hostsView() : missing('host', name);
	return [
		heading(d.Name, d.Availability !== 'active' && actionButton(ACTIONS.activate, d),
			d.Availability !== 'drain' && d.State === 'ready' && actionButton(ACTIONS.drain, d)),
		rows([
			['State', hostState(d)],
			['Reason', d.Message],
			['Role', hostRole(d)],
			['Availability', d.Availability],
			['Address', d.Addr],
			['Size', power(d)],
			['Load', make('div', { className: 'meters detailed' }, ...metersOf(d))],
			['Labels', Object.entries(d.Labels || {}).map(([k, v]) => v ? `${k}=${v}` : k).join(', ')],
			['Version', d.Version],
		]),
		section('Tasks', taskTable(where(tasks, (t) => t.Node === d.ID))),
	];
}

// ---- volumes and routes -------------------------------------------------

/** @param {string} name */
const volumesView = (name) => [
	heading(name || 'Volumes', !name && actionButton(ACTIONS.backUpCluster, {})),
	listed(VOLUMES, (list) => table(list.filter((v) => !name || v.Name === name), VOLUME_COLUMNS,
		name ? 'There is no volume with this name.' : 'No volumes.')),
	listSection('Backups and restores', 'backup jobs --format json', (list) => table(list.filter((j) => !name || j.Name.split(' ').includes(name)).reverse(), {
		Job: (j) => j.Verb,
		Of: (j) => j.Name,
		Began: (j) => j.Created,
		State: (j) => stateText(j.State, ['failed']),
		Status: (j) => j.Status,
	}, 'None are running or have finished recently.')),
];

const routesView = () => [
	heading('Routes'),
	listed(ROUTES, (list) => table(list, ROUTE_COLUMNS, 'No routes. "swarm service update --route-add" gives a service a host name.')),
	listSection('Certificates', 'cert ls --format json', (list) => table(list, {
		Name: (c) => c.Name,
		State: (c) => stateText(c.State, ['failed', 'expired']),
		Source: (c) => c.Source,
		Expires: (c) => c.Expires,
		Renews: (c) => c.Renews,
		Error: (c) => c.Error,
	}, 'No certificates.')),
];

// ---- checks -------------------------------------------------------------

const CHECKS = 'problems --all --format json';
const checksView = () => [
	heading('Checks'),
	listed(CHECKS, (list) => table(list, {
		Of: (p) => VIEW_OF[p.Type] && !p.Name.includes('@') ? link(VIEW_OF[p.Type], p.Name) : p.Name.replace(/@sha256:.*/, ''),
		Check: (p) => p.Promise,
		State: (p) => toned({ proved: 'good', unproved: 'warn' }[p.State] || 'bad', p.State),
		'Last passed': (p) => p.ProvedAt ? clock(Date.parse(p.ProvedAt)) : 'never',
		By: (p) => p.Evidence,
	}, 'Nothing was checked yet.')),
];

// ---- events -------------------------------------------------------------

/** @type {ClusterEvent[]} */
let events = []; // the newest first

// "host.old" and "host.new" become "host: a → b".
/** @param {ClusterEvent} e */
function eventDetails(e) {
	const said = e.Actor.Attributes || {};
	return Object.entries(said).filter(([k]) => !/^(name|node|service|replaced)$|\.old$/.test(k)).map(([k, v]) => {
		const key = k.replace(/\.new$/, ''), old = said[`${key}.old`];
		return `${key.replace('updatestate', 'update').replaceAll('.', ' ')}: ${old && old !== v ? `${old} → ` : ''}${v}`;
	}).join(', ');
}

/** @param {AbortSignal} signal */
async function readEvents(signal) {
	const answer = await ask(`events?since=1&filters=${encodeURIComponent('{"scope":{"swarm":true}}')}`, signal);
	events = [];
	await readLines(answer, (/** @type {ClusterEvent[]} */ list) => {
		// Most updates of nodes only store their address or networks.
		events = [...list.filter((e) => e.Action !== 'update' || eventDetails(e)).reverse(), ...events].slice(0, EVENTS_MAX);
		drawSoon();
	});
}

function followEvents() {
	const stop = new AbortController();
	// poll() reports a lost connection.
	const read = () => readEvents(stop.signal).catch(() => {}).then(() => stop.signal.aborted || setTimeout(read, POLL_MS));
	read();
	return () => stop.abort();
}

const eventsView = () => [heading('Events'), table(events, {
	Time: (e) => clock(e.time * 1000),
	Event: (e) => toned(['fail', 'move-fail', 'failover'].includes(e.Action) && 'bad', `${e.Type} ${e.Action}`),
	Of: ({ Type, Actor }) => ['service', 'node'].includes(Type) && Actor.Attributes?.name ?
		link(VIEW_OF[Type], Actor.Attributes.name) : Actor.Attributes?.name,
	Details: eventDetails,
}, 'No events since this manager started.')];

// ---- addresses ----------------------------------------------------------

// all draws #/VIEW, and one #/VIEW/NAME. follow(key(name)) starts its stream.
const VIEWS = new Map(Object.entries(/** @type {Record<string, View>} */ ({
	'': { title: 'Overview', isPublic: true },
	stacks: { title: 'Stacks', all: stacksView, one: stackView, isPublic: true },
	services: { title: 'Services', all: () => [heading('Services'), serviceTable(dataOf(services))], one: serviceView,
		key: (name) => may('service-logs') && nodes.size > 0 ? serviceNamed(name)?.data.ID ?? name : '', follow: followService, isPublic: true },
	hosts: { title: 'Hosts', all: hostsView, one: hostView, isPublic: true },
	volumes: { title: 'Volumes', all: volumesView, needs: VOLUMES },
	routes: { title: 'Routes', all: routesView, needs: ROUTES },
	jobs: { title: 'Jobs', all: jobsView },
	events: { title: 'Events', all: eventsView, key: () => 'events', follow: followEvents, needs: 'events' },
	checks: { title: 'Checks', all: checksView, needs: CHECKS },
})).filter(([, v]) => hasToken || v.isPublic));

/** @param {View} view */
const isOpen = (view) => !view.needs || may(view.needs);
/** @param {View} view */
const closedView = (view) => [heading(view.title), remark(session ? 'Your role does not allow you to see this.' : 'Loading …')];

// A browser has six connections for all its tabs, so hidden tabs follow nothing.
/** @param {View} view */
function follow(view) {
	const key = isOpen(view) && !document.hidden && view.key?.(here.name) || '';
	if (key === following.key)
		return;
	following.end();
	$('page-log').hidden = true;
	following = { key, end: key && view.follow ? view.follow(key) : () => {} };
}

function drawView() {
	const view = must(VIEWS.get(here.view)), draw = isOpen(view) ? here.name && view.one || view.all : () => closedView(view);
	say(must(document.querySelector('title')), (problems.length > 0 ? `(${count(causes().length, 'problem')}) ` : '') +
		[here.view && (here.name || view.title), session?.Cluster, 'swarm'].filter(Boolean).join(' · '));
	[...VIEWS.values()].forEach((v, i) => flag($('menu').children[i], 'closed', session && !isOpen(v)));
	drawProblems(here);
	patch($('page'), draw && nodes.size > 0 ? draw(here.name).filter(Boolean) : []);
	if (!here.view && nodes.size > 0)
		drawOverview();
	follow(view);
}

let frame = 0;
function drawSoon() {
	cancelAnimationFrame(frame);
	frame = requestAnimationFrame(drawView);
}

function openView() {
	const [, view = '', name = ''] = location.hash.split('/');
	// Unlike decodeURIComponent(), this accepts an address that was cut off.
	here = VIEWS.has(view) ? { view, name: new URLSearchParams(`n=${name}`).get('n') ?? '' } : { view: '', name: '' };
	unfolded = false;
	$('find').value = '';
	$('overview').hidden = Boolean(here.view);
	$('page').hidden = !here.view;
	for (const id of ['page', 'applications', 'summaries'])
		$(id).replaceChildren();
	for (const a of $('menu').querySelectorAll('a'))
		a.ariaCurrent = a.hash === addressOf(here.view) ? 'page' : null;
	choose('');
	hide();
	$('action').close();
	forgetLists();
	drawView();
	scrollTo(0, 0);
	if (!$('menu').contains(document.activeElement))
		$('page').focus({ preventScroll: true });
}

$('menu').append(...[...VIEWS].map(([view, { title }], i) => Object.assign(link(view, '', title), { title: `Key ${i + 1}` })));
$('find').addEventListener('input', drawView);
window.addEventListener('hashchange', openView);
document.addEventListener('visibilitychange', drawView);
document.addEventListener('keydown', (e) => {
	if (/^[1-9]$/.test(e.key) && !e.ctrlKey && !e.altKey && !e.metaKey && !around(e, 'input, textarea, dialog'))
		childrenOf($('menu'))[Number(e.key) - 1]?.click();
});
