// parts.js - what the views are made of: links, tables and graphs.
'use strict';

const ROWS_MAX = 200; // of a table; the search finds the others

/** @param {string} text @param {string} wanted */
const contains = (text, wanted) => text.toLowerCase().includes(wanted.trim().toLowerCase());
/** @template T @param {Map<unknown, { data: T }>} map */
const dataOf = (map) => [...map.values()].map((o) => o.data);
const natural = new Intl.Collator('en', { numeric: true }).compare;
/** @param {Named} a @param {Named} b */
const byName = (a, b) => natural(a.Name, b.Name);
/** @param {string | Falsy} className @param {string} text */
const toned = (className, text) => make('span', { className: className || '' }, text);
/** @param {string | undefined} text */
const remark = (text) => make('p', { className: 'quiet' }, text);

// Local time, with the date unless it is today.
/** @param {number} ms */
function clock(ms) {
	const d = new Date(ms), time = d.toTimeString().slice(0, 8);
	return d.toDateString() === new Date().toDateString() ? time : `${d.toDateString().slice(4, 10)} ${time}`;
}

// Gives parent these children, but keeps the elements that it has where it can:
// the focus and a selected text survive a change nearby.
/** @param {Node} parent @param {Node[]} children */
function patch(parent, children) {
	children.forEach((fresh, i) => {
		const old = parent.childNodes[i];
		if (!old) {
			parent.appendChild(fresh);
		} else if (!old.cloneNode().isEqualNode(fresh.cloneNode())) {
			old.replaceWith(fresh);
		} else {
			if (old instanceof HTMLElement && fresh instanceof HTMLElement)
				old.onclick = fresh.onclick;
			patch(old, [...fresh.childNodes]);
		}
	});
	while (parent.childNodes.length > children.length)
		parent.lastChild?.remove();
}

// ---- links --------------------------------------------------------------

/** @param {string} view @param {string} [name] */
const addressOf = (view, name) => `#/${view}${name ? '/' + encodeURIComponent(name) : ''}`;
/** @param {string} view @param {string} [name] */
const go = (view, name) => location.hash = addressOf(view, name);
/** @param {string} view @param {string | undefined} name @param {string} [text] */
const link = (view, name, text = name) => make('a', { href: addressOf(view, name) }, text);

// Other schemes could run a script, and a wildcard is no address.
/** @param {string} url */
const siteLink = (url) => /^https?:\/\/[^*\s]+$/.test(url) ? make('a', { href: url, target: '_blank', rel: 'noreferrer' }, url) : url;

// A host that has joined twice has two nodes of one name.
/** @param {Host} d */
const hostKey = (d) => dataOf(nodes).some((o) => o.ID !== d.ID && o.Name === d.Name) ? d.ID : d.Name;
/** @param {string | undefined} id */
const hostLink = (id) => nodes.has(id) ? link('hosts', hostKey(must(nodes.get(id)).data), hostName(id)) : hostName(id);

// ---- tables -------------------------------------------------------------

/** @param {string} title @param {...Child} buttons */
const heading = (title, ...buttons) => make('header', {}, make('h2', {}, title), ...buttons);
/** @param {string} title @param {...Child} children */
const section = (title, ...children) => make('section', {}, make('h3', {}, title), ...children);

/** @param {Child[]} list */
const lines = (list) => list.some(Boolean) && make('div', {}, ...list.filter(Boolean).map((c) => make('div', {}, c)));
/** @param {...Child} list */
const buttons = (...list) => list.some(Boolean) && make('div', { className: 'acts' }, ...list.filter(Boolean));
/** @template T @param {Columns<T>} columns @param {...string} titles */
const pick = (columns, ...titles) => Object.fromEntries(titles.map((title) => [title, columns[title]]));

// columns maps each title to a function that returns the cell of an item. A
// column without any content is hidden.
/**
 * @template T
 * @param {T[]} list
 * @param {Columns<T>} columns
 * @param {string} [ifEmpty]
 * @param {string} [wanted] the text that a row must contain
 */
function table(list, columns, ifEmpty, wanted = $('find').value) {
	/** @type {HTMLTableRowElement[]} */
	const found = [];
	if (list.length === 0)
		return remark(ifEmpty);
	for (const item of list) {
		const cells = Object.entries(columns).map(([title, cell]) => {
			const td = make('td', {}, cell(item) || null);
			td.dataset.title = title; // shown on a phone
			return td;
		});
		if (cells.some((td) => contains(td.textContent, wanted)) && found.push(make('tr', {}, ...cells)) > ROWS_MAX)
			break;
	}
	if (found.length === 0)
		return remark(`No row contains "${wanted}".`);
	const head = make('tr', {}, ...Object.keys(columns).map((title) => make('th', {}, title)));
	for (let i = 0; i < head.cells.length; i++)
		if (!found.some((tr) => tr.cells[i].textContent))
			[head, ...found].forEach((tr) => tr.cells[i].hidden = true);
	return make('table', {},
		make('thead', {}, head),
		make('tbody', {}, ...found.slice(0, ROWS_MAX)),
		found.length > ROWS_MAX && make('caption', {}, `Showing the first ${ROWS_MAX} rows. Use the search to find others.`));
}

// ---- graphs -------------------------------------------------------------

// percent is undefined if it was not measured.
/** @param {string} title @param {number | undefined} percent @param {string | undefined} detail @param {boolean} isOld */
const meter = (title, percent, detail, isOld) => make('div',
	{ className: `meter ${percent === undefined || isOld ? 'unsure' : percent >= 90 ? 'full' : ''}`, title: percent === undefined ? 'not measured' : detail ?? '' },
	toned('', title), make('b', {}, percent === undefined ? '–' : `${Math.round(percent)}%`),
	make('progress', { max: 100, value: Math.round(percent ?? 0), ariaHidden: 'true' }), detail && make('small', {}, detail));

/** @param {string} tag @param {Record<string, unknown>} attributes @param {...(Node | string)} children */
function svg(tag, attributes, ...children) {
	const e = document.createElementNS('http://www.w3.org/2000/svg', tag);
	for (const [name, value] of Object.entries(attributes))
		e.setAttribute(name, String(value));
	e.append(...children);
	return e;
}

// A bar for each minute that is not null. least keeps an idle service flat.
/**
 * @param {string} title
 * @param {(number | null)[]} points
 * @param {(v: number) => string} text
 * @param {number} least
 */
function graph(title, points, text, least) {
	const peak = Math.max(...points.map(Number)), last = points.length - 1, now = points[last];
	const bars = points.flatMap((v, x) => {
		const height = Math.max(2, 100 * Number(v) / Math.max(peak, least));
		return v === null ? [] : svg('rect', { x, y: 100 - height, width: 0.8, height },
			svg('title', {}, `${text(v)}, ${count(last - x, 'minute')} ago`));
	});
	return make('figure', {},
		make('figcaption', {}, make('span', {}, `${title} `, make('b', {}, now === null ? '–' : text(now))),
			toned('quiet', bars.length > 0 ? `peak ${text(peak)}` : 'no task was measured')),
		svg('svg', { viewBox: `0 0 ${points.length} 100`, preserveAspectRatio: 'none', 'aria-hidden': true }, ...bars),
		make('footer', {}, toned('', '1 hour ago'), toned('', 'now')));
}
