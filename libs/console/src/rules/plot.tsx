/** Draws a chart with uPlot. A canvas knows no CSS, so it is drawn again when its size or the colour scheme changes. */
import type { RuleChart } from '@tocsin/api';
import { useEffect, useRef, useState, type ReactElement } from 'react';
import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { formatTime } from '../shared/words.ts';
import { formatValue, ownLabels } from './rule-words.ts';

/** These colours are readable in light and dark. Red and green mean something else in the console. */
const COLOURS = ['#3b82f6', '#a855f7', '#0891b2', '#8493a8', '#6366f1', '#c061a8'];

export interface PlotProps {
  readonly chart: RuleChart;
  /** These periods are shaded. Their times are seconds, like those of the chart. A new list draws the chart again. */
  readonly fired?: readonly (readonly [from: number, to: number])[] | undefined;
}

export function Plot({ chart, fired }: PlotProps): ReactElement {
  const box = useRef<HTMLDivElement>(null);
  const [pointed, setPointed] = useState('');
  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    let plot: UPlot | undefined;
    const draw = (): void => {
      plot?.destroy();
      plot = new UPlot(
        optionsOf({ chart, fired }, element, setPointed),
        [[...chart.times], ...chart.series.map(({ values }) => [...values])],
        element,
      );
    };
    const [size, scheme] = [new ResizeObserver(draw), matchMedia('(prefers-color-scheme: dark)')];
    size.observe(element);
    scheme.addEventListener('change', draw);
    return () => {
      size.disconnect();
      scheme.removeEventListener('change', draw);
      plot?.destroy();
    };
  }, [chart, fired]);
  return (
    <>
      <div ref={box} className="rule-plot" role="img" aria-label="The series over time" />
      <p className="rule-pointed dim">{pointed || 'Point at a line to see its labels.'}</p>
    </>
  );
}

function optionsOf(
  { chart, fired = [] }: PlotProps,
  element: HTMLElement,
  onPoint: (text: string) => void,
): UPlot.Options {
  const { from, series, thresholds, times, to } = chart;
  const { borderTopColor, color, fontFamily, outlineColor } = getComputedStyle(element);
  const axis = {
    stroke: color,
    font: `11px ${fontFamily}`,
    grid: { stroke: borderTopColor, width: 1 },
    ticks: { show: false },
  };
  const timeOf = (seconds: number): string =>
    formatTime(new Date(seconds * 1000).toISOString(), new Date(to * 1000).toISOString(), seconds % 60 !== 0);
  let focused = -1;
  const describe = ({ cursor: { idx } }: UPlot): void => {
    const [line, time] = [series[focused], times[idx ?? -1]];
    const value = line?.values[idx ?? -1] ?? 'no value';
    onPoint(
      line === undefined || time === undefined
        ? ''
        : `${timeOf(time)} · ${formatValue(value)} · ${ownLabels(line.labels)}`,
    );
  };
  const focus = (plot: UPlot, index: number | null): void => {
    focused = (index ?? 0) - 1;
    describe(plot);
  };
  return {
    width: element.clientWidth,
    height: element.clientHeight,
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, focus: { prox: 30 } },
    scales: {
      x: { range: [from, to] },
      y: {
        range: (_, min, max) =>
          UPlot.rangeNum(Math.min(min, ...thresholds), Math.max(max, ...thresholds), 0.1, true),
      },
    },
    axes: [
      { size: 24, space: 90, values: (_, ticks) => ticks.map(timeOf), ...axis },
      { size: 48, values: (_, ticks) => ticks.map(formatValue), ...axis },
    ],
    series: [
      {},
      ...series.map((_, index) => ({ stroke: COLOURS[index % COLOURS.length] ?? color, width: 1.5 })),
    ],
    hooks: {
      setCursor: [describe],
      setSeries: [focus],
      drawAxes: [(plot) => drawPeriods(plot, fired, outlineColor)],
      draw: [(plot) => drawThresholds(plot, thresholds, outlineColor)],
    },
  };
}

function drawThresholds(plot: UPlot, thresholds: readonly number[], colour: string): void {
  const { bbox, ctx } = plot;
  ctx.save();
  ctx.strokeStyle = colour;
  ctx.lineWidth = 1.5 * devicePixelRatio;
  ctx.setLineDash([6 * devicePixelRatio, 4 * devicePixelRatio]);
  ctx.beginPath();
  for (const y of thresholds.map((threshold) => plot.valToPos(threshold, 'y', true))) {
    ctx.moveTo(bbox.left, y);
    ctx.lineTo(bbox.left + bbox.width, y);
  }
  ctx.stroke();
  ctx.restore();
}

function drawPeriods(plot: UPlot, periods: NonNullable<PlotProps['fired']>, colour: string): void {
  const { bbox, ctx } = plot;
  const xOf = (time: number): number => plot.valToPos(time, 'x', true);
  ctx.save();
  ctx.fillStyle = colour;
  for (const [from, to] of periods) {
    const [left, right] = [Math.max(bbox.left, xOf(from)), Math.min(bbox.left + bbox.width, xOf(to))];
    if (left > right) continue;
    ctx.globalAlpha = 0.12;
    ctx.fillRect(left, bbox.top, right - left, bbox.height);
    // The line keeps an alert visible that began a moment ago.
    ctx.globalAlpha = 1;
    if (left > bbox.left) ctx.fillRect(left - devicePixelRatio, bbox.top, devicePixelRatio, bbox.height);
  }
  ctx.restore();
}
