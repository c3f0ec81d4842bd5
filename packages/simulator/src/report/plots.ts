import * as Plot from '@observablehq/plot'
import { parseHTML } from 'linkedom'
import type { Outcome } from '../batch/batch.ts'
import { labelOf } from '../batch/plan.ts'
import { MEASUREMENTS, SERIES } from '../result.ts'
import type { Measurements } from '../result.ts'
import { formatSetting } from '../scenario/file.ts'
import type { PlotSpec } from '../scenario/file.ts'
import { formatNumber, passed, withUnit } from './summary.ts'

/** Sizes in pixels. Text cannot be measured without a browser, so the width of a character is an estimate. */
const SIZE = { width: 680, height: 340, header: 64, line: 18, bar: 28, character: 7 }

/** Above this number of runs, a plot shows only means. */
const MAX_DOTS = 500

/** The maximum number of lines, which is the number of colors in the color scheme. */
const MAX_LINES = 10

interface Point {
  x: string | number
  y: number
  /** The label of the point's line or bar. */
  group: string
}

/** Returns a standalone SVG image, or undefined if there is no data for it. */
export function renderPlot(spec: PlotSpec, outcomes: readonly Outcome[]): string | undefined {
  const { x, y } = spec
  const shown = x === 'time' ? outcomes.filter(({ samples }) => samples.length > 0) : passed(outcomes)
  const points = shown.flatMap((outcome) => pointsOf(spec, outcome))
  if (points.length === 0) return undefined
  const [label, unit] = { ...MEASUREMENTS, ...SERIES }[y]
  const options = x === undefined ? barChart(points) : lineChart(spec, points)
  const heading = { frameAnchor: 'top-left', dx: 12 - (options.marginLeft ?? 0) } as const
  const { document } = parseHTML('<html></html>') as { document: never }
  const svg = Plot.plot({
    ...options,
    document,
    width: SIZE.width,
    marginTop: SIZE.header,
    // linkedom leaves these characters in attributes, which is valid in HTML but not in an SVG file.
    ariaLabel: (spec.title ?? label).replaceAll('&', '&amp;').replaceAll('<', '&lt;'),
    style: { background: 'white', color: '#1f2328', fontSize: '12px' },
    marks: [
      options.marks,
      Plot.text([withUnit(spec.title ?? label, unit)], { ...heading, dy: -52, fontSize: 15, fontWeight: 600 }),
      Plot.text([captionOf(shown)], { ...heading, dy: -32, fill: '#59636e' })
    ]
  }) as { outerHTML: string }
  return svg.outerHTML.replace('<svg', '<svg xmlns="http://www.w3.org/2000/svg"')
}

function pointsOf({ x = '', y }: PlotSpec, { run, samples, measurements }: Outcome): Point[] {
  const { [x]: swept = '', ...others } = run.group
  const group = labelOf(others)
  if (x === 'time')
    return samples.map((sample) => ({ x: sample.time / 60, y: sample[y as keyof typeof SERIES], group }))
  const value = measurements[y as keyof Measurements]
  return value === undefined ? [] : [{ x: formatSetting(swept), y: value, group }]
}

function captionOf(outcomes: readonly Outcome[]): string {
  const networks = distinct(outcomes.map(({ run }) => run.scenario.network)).join(' and ')
  const seeds = distinct(outcomes.map(({ run }) => run.scenario.seed))
  if (seeds.length === 1) return `Network: ${networks}. Seed ${seeds.join()}.`
  return `Network: ${networks}. Mean of ${seeds.length} seeds.${outcomes.length > MAX_DOTS ? '' : ' Each dot is one run.'}`
}

function barChart(points: Point[]): Plot.PlotOptions {
  const groups = distinct(points.map(({ group }) => group))
  const channels = { x: 'y', y: 'group' }
  return {
    height: SIZE.header + SIZE.bar * (groups.length + 1),
    marginLeft: widthOf(groups),
    marginRight: 32,
    x: { ...valueAxis(points), ticks: 6 },
    y: { domain: groups, label: null, tickSize: 0, padding: 0.25 },
    marks: [
      Plot.barX(points, Plot.groupY({ x: 'mean' }, { ...channels, fill: '#97bbf5' })),
      Plot.dot(points.length > MAX_DOTS ? [] : points, { ...channels, r: 2.5, fill: 'currentColor', fillOpacity: 0.6 })
    ]
  }
}

function lineChart({ x, scale }: PlotSpec, all: Point[]): Plot.PlotOptions {
  const allGroups = distinct(all.map(({ group }) => group))
  const groups = allGroups.slice(0, MAX_LINES)
  const points = all.filter(({ group }) => groups.includes(group))
  const channels = { x: 'x', y: 'y', stroke: 'group', strokeWidth: 2 }
  const frame = { height: SIZE.height, marginLeft: 64, marginRight: widthOf(groups) + 16, marginBottom: 44 }
  const options = { ...frame, color: { domain: groups }, y: valueAxis(points) }
  const legend = legendOf(groups, allGroups.length - groups.length)
  const axis = { labelAnchor: 'center', labelArrow: 'none' } as const
  if (x === 'time') {
    return { ...options, x: { ...axis, label: 'Virtual time (min)' }, marks: [Plot.line(points, channels), legend] }
  }
  // Swept values have units, so they are evenly spaced in the order of the file.
  const values = distinct(points.map((point) => point.x))
  const position = { ...channels, x: (point: Point): number => values.indexOf(point.x) }
  return {
    ...options,
    x: { ...axis, label: x, type: 'point', tickFormat: (index: number) => values[index] },
    ...(scale === 'log' && { y: { type: 'log', label: null, grid: true, nice: true, ticks: 4, tickFormat: ',~f' } }),
    marks: [
      Plot.line(points, Plot.groupX({ y: 'mean' }, position)),
      Plot.dot(points.length > MAX_DOTS ? [] : points, { ...position, r: 2.5, strokeOpacity: 0.6 }),
      legend
    ]
  }
}

function valueAxis(points: readonly Point[]): Plot.ScaleOptions {
  const max = points.reduce((largest, { y }) => Math.max(largest, y), 0) || 1
  return { domain: [0, max], label: null, grid: true, nice: true, ticks: 5, tickFormat: formatNumber }
}

/** Draws a legend from marks. The legends of the library are HTML, which an SVG file cannot contain. */
function legendOf(groups: readonly string[], omitted: number): Plot.Markish {
  const place = (row: number, dx: number): Plot.TextOptions & Plot.DotOptions => ({
    frameAnchor: 'top-right',
    dx,
    dy: row * SIZE.line
  })
  const text = (label: string, row: number): Plot.Markish =>
    Plot.text([label], { ...place(row, 26), textAnchor: 'start', lineAnchor: 'middle' })
  return [
    groups
      .filter(Boolean)
      .map((group, row) => [Plot.dot([0], { ...place(row, 16), r: 4, fill: () => group }), text(group, row)]),
    omitted > 0 ? text(`${omitted} not shown`, groups.length) : null
  ]
}

function widthOf(labels: readonly string[]): number {
  return Math.min(SIZE.width / 2, 20 + SIZE.character * Math.max(...labels.map(({ length }) => length)))
}

function distinct<T>(values: readonly T[]): T[] {
  return [...new Set(values)]
}
