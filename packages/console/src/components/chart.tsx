import type { JSX } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { formatClock } from '../logic/format.ts'
import type { Tone } from './state.tsx'
import uPlot from 'uplot'
import 'uplot/dist/uPlot.min.css'

const HEIGHT = 160

/** The minimum span of the time axis in seconds, so that a new peer does not show fractions of a second. */
const MIN_SPAN = 120

/** Steps of the value axis. All figures are integers. */
const STEPS = Array.from({ length: 16 }, (_, power) => [1, 2, 5].map((step) => step * 10 ** power)).flat()

interface ChartProps {
  readonly title: string
  /** Unix seconds, ascending. */
  readonly times: readonly number[]
  /** Null for an unknown value, which leaves a gap. */
  readonly values: readonly (number | null)[]
  readonly format: (value: number) => string
  /** The color of the chart while the latest value is not zero. */
  readonly tone: Tone
}

/** A time series. Its caption shows the latest sample, or the one under the pointer, with the time of that sample. */
export function Chart({ title, times, values, format, tone }: ChartProps): JSX.Element {
  const canvas = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>(null)
  const [hovered, setHovered] = useState<number>()
  useLayoutEffect(() => {
    const element = canvas.current
    if (element === null) return undefined
    const chart = new uPlot(optionsFor(element, format, setHovered), [[], []], element)
    plot.current = chart
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT }))
    observer.observe(element)
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    const redraw = (): void => chart.redraw()
    scheme.addEventListener('change', redraw)
    return () => {
      scheme.removeEventListener('change', redraw)
      observer.disconnect()
      chart.destroy()
    }
  }, [format])
  useLayoutEffect(() => plot.current?.setData([[...times], [...values]]), [format, times, values])
  const index = hovered ?? values.length - 1
  const describe = (value: number | null = null): string => (value === null ? 'unknown' : format(value))
  const known = values.filter((value) => value !== null)
  const range = known.length === 0 ? [] : [Math.min(...known), Math.max(...known)]
  return (
    <figure class="chart">
      <figcaption>
        <span class="muted">
          {title} at {formatClock((times[index] ?? 0) * 1000)}
        </span>
        <strong>{describe(values[index])}</strong>
      </figcaption>
      <div
        ref={canvas}
        class={`plot ${values.at(-1) === 0 ? 'busy' : tone}`}
        role="img"
        aria-label={`${title}: minimum ${describe(range[0])}, maximum ${describe(range[1])}`}
      />
    </figure>
  )
}

/** A canvas cannot use CSS variables, so the colors come from the computed style of its container. */
function optionsFor(
  element: HTMLElement,
  format: ChartProps['format'],
  onHover: (index: number | undefined) => void
): uPlot.Options {
  const style = getComputedStyle(element)
  const axis = { stroke: () => style.outlineColor, font: `12px ${style.fontFamily}`, ticks: { show: false }, gap: 8 }
  return {
    width: element.clientWidth,
    height: HEIGHT,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      x: { range: (_, min, max) => [Math.min(min, max - MIN_SPAN), max] },
      y: { range: (_, _min, max) => [0, Math.max(2, (max || 0) * 1.2)] }
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 70,
        incrs: [60, 300, 600, 1800, 3600, 10_800, 21_600, 43_200],
        grid: { show: false },
        values: (_, ticks) => ticks.map((time) => formatClock(time * 1000))
      },
      {
        ...axis,
        size: 76,
        space: 28,
        incrs: STEPS,
        grid: { stroke: () => style.borderTopColor, width: 1 },
        values: (_, ticks) => ticks.map(format)
      }
    ],
    series: [
      {},
      {
        stroke: () => style.color,
        fill: () => style.color.replace(')', ', 0.12)'),
        width: 2,
        points: {
          show: true,
          size: 6,
          fill: () => style.color,
          filter: ({ data: [, values = []] }) => isolatedOf(values)
        }
      }
    ],
    hooks: { setCursor: [({ cursor }) => onHover(cursor.idx ?? undefined)] }
  }
}

/** Indexes of the values between two gaps, which a line cannot show. */
function isolatedOf(values: ArrayLike<number | null | undefined>): number[] {
  const isKnown = (index: number): boolean => typeof values[index] === 'number'
  return Array.from(values, (_, index) => index).filter(
    (index) => isKnown(index) && !isKnown(index - 1) && !isKnown(index + 1)
  )
}
