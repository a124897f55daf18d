// stack.js - a stack's history, restore points and drill, and the tables of
// routes and volumes that several views share.
'use strict';

const ROUTES = 'route ls --format json';
const VOLUMES = 'volume ls --all --format json';
const MESSAGE_MAX = 200; // characters in a table

/** @param {string} time */
const moment = (time) => make('time', { title: time }, Date.parse(time) > 0 && ago(Date.parse(time)));
/** @param {string} text */
const brief = (text) => text.length > MESSAGE_MAX ? `${text.slice(0, MESSAGE_MAX)} …` : text;

// ---- routes -------------------------------------------------------------

/** @param {Service} d */
const urlsOf = (d) => lines(rowsOf(ROUTES).filter((r) => r.Service === d.Name).map((r) => siteLink(r.URL)));

/** @type {Columns<Words>} */
const ROUTE_COLUMNS = {
	URL: (r) => siteLink(r.URL),
	State: (r) => serviceNamed(r.Service)?.data.Stopped && r.State === 'maintenance' ? toned('quiet', 'stopped') :
		toned({ ready: 'good', partial: 'warn', maintenance: 'warn' }[r.State] || 'bad', r.State),
	Service: (r) => r.Service && link('services', r.Service),
	Target: (r) => r.Target,
	Tasks: (r) => r.Tasks,
	Proxies: (r) => r.Proxies,
	'Requests/h': (r) => r.Requests,
	'5xx/h': (r) => r.Errors && toned(!Number(r.Errors) ? 'quiet' : 'warn', r.Errors),
	Latency: (r) => r.Latency,
	Certificate: (r) => r.Certificate,
	Reason: (r) => r.Reason,
	'': (r) => buttons(actionButton(r.Maintenance ? ACTIONS.reopen : ACTIONS.maintain, r)),
};

/** @param {(r: Words) => boolean} test */
const routeSummary = (test) => summary('Routes', ROUTES, test,
	pick(ROUTE_COLUMNS, 'URL', 'State', 'Service', 'Requests/h', '5xx/h', 'Reason', ''));

// ---- volumes ------------------------------------------------------------

/** @param {Words} v */
const isFormer = (v) => Boolean(v.Former);
/** @param {Words} v @param {string} stack */
const isOfStack = (v, stack) => v.Labels.split(',').includes(`com.docker.stack.namespace=${stack}`) ||
	membersOf(stack).some((d) => v.Services.split(', ').some((user) => user.replace(/\.\d+$/, '') === d.Name));
/** @param {Words} v */
const isReachable = (v) => dataOf(nodes).some((d) => d.Name === v.Node && d.State === 'ready');
// The managers refuse a standby while the volume's own host has it.
/** @param {Words} v */
const needsStandby = (v) => v.HasStandby &&
	(!isReachable(v) || problems.some((p) => p.PromotableVolume === v.Name));
/** @param {string} stack */
const volumesOf = (stack) => rowsOf(VOLUMES).filter((v) => !isFormer(v) && isOfStack(v, stack));

/** @param {Words} v */
function volumeTrouble(v) {
	const p = problemOf('volume', v.Name);
	return p && toned(p.Acknowledgeable ? 'warn' : 'bad', HEADLINES[p.Kind] || kindText(p));
}

/** @type {Columns<Words>} */
const VOLUME_COLUMNS = {
	Volume: (v) => link('volumes', v.Name),
	Host: (v) => v.Node && link('hosts', v.Node),
	Size: (v) => v.Size.replace('N/A', ''),
	Status: (v) => lines([toned(isFormer(v) && 'quiet', v.Status.replace(' of epoch', '')), !isFormer(v) && volumeTrouble(v)]),
	Standbys: (v) => toned(v.StandbyFailing ? 'bad' : !v.Standby && 'quiet', v.Standby.replaceAll(', armed', ', fails over automatically') || 'none'),
	'Last backup': (v) => v.Backup ? toned((v.BackupFailing || problemOf('backup', v.Name)) && 'bad', v.Backup) : toned('quiet', 'none'),
	'': (v) => !isFormer(v) && buttons(needsStandby(v) && actionButton(ACTIONS.promote, v),
		here.view === 'volumes' && v.Backup && actionButton(ACTIONS.backups, v),
		here.view === 'volumes' && isReachable(v) && actionButton(ACTIONS.backUp, v)),
};

/** @param {(v: Words) => boolean} test */
const volumeSummary = (test) => summary('Volumes', VOLUMES, (v) => !isFormer(v) && test(v), VOLUME_COLUMNS);

// ---- history ------------------------------------------------------------

/** @param {string} stack */
const historyLine = (stack) => `stack history --format json ${stack}`;
/** A request gets its number when it starts. @param {Words} x */
const hasNumber = (x) => x.Number !== '-';
/** Restarts, scalings and reruns are only events. @param {Words} x */
const isRevision = (x) => hasNumber(x) && !x.Event;
/** @param {string} stack */
const historySection = (stack) => listSection('History', historyLine(stack), (list) => table([...list].reverse(), {
	Revision: (x) => x.Number,
	When: (x) => moment(x.CreatedAt),
	By: (x) => x.Author,
	Kind: (x) => x.Kind,
	Result: (x) => toned({ failed: 'bad', running: 'warn', queued: 'warn', removing: 'warn', overtaken: 'quiet', untried: 'quiet' }[x.Result],
		x.Result === 'running' ? 'under way' : x.Result),
	Message: (x) => lines([brief(x.Message), x.Reason && toned('quiet', brief(x.Reason))]),
	'': (x) => buttons(isRevision(x) && x !== list.filter(isRevision).at(-1) && actionButton(ACTIONS.returnTo, { Name: stack, To: x.Number, hasFailed: x.Result === 'failed' }),
		hasNumber(x) && actionButton(ACTIONS.changes, { Name: stack, To: x.Number })),
}, 'No revisions yet.'));

/** @param {string} stack */
const pointSection = (stack) => listSection('Restore points', `stack point ls --format json ${stack}`, (list) => table([...list].reverse(), {
	Point: (p) => p.Name,
	When: (p) => moment(p.CreatedAt),
	Origin: (p) => p.Origin,
	Size: (p) => p.Size,
	Status: (p) => toned(!['taking', 'ready', 'deleting'].includes(p.Status) && 'bad', p.Status),
	Message: (p) => brief(p.Message),
	Without: (p) => p.Uncovered && toned('warn', p.Uncovered),
	'': (p) => buttons(p.Status === 'ready' && actionButton(ACTIONS.restore, { Name: stack, To: p.Name })),
}, 'None yet.'), volumesOf(stack).every(isReachable) && actionButton(ACTIONS.makePoint, { Name: stack }));

/** @param {string} stack */
const drillSection = (stack) => listSection('Last restore test', 'backup drills --format json', (list) => table(list.filter((d) => d.Stack === stack), {
	Started: (d) => d.StartedAt && moment(d.StartedAt),
	Result: (d) => toned(d.Status === 'passed' ? 'good' : d.Status.startsWith('failed') ? 'bad' : 'warn', d.Status),
	Restore: (d) => d.Restore,
	Start: (d) => d.Start,
	Check: (d) => d.Check,
	'Last passed': (d) => d.GoodAt ? moment(d.GoodAt) : 'never',
}, 'This stack has not passed a restore test yet.'), volumesOf(stack).some((v) => v.HasBackup) &&
	buttons(actionButton(ACTIONS.drill, { Name: stack }), actionButton(ACTIONS.listTimes, { Name: stack })));
