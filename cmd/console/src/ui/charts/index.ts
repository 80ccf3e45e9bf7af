// Pictures of numbers. They draw from doubles, and show the texts that they are given, so exact values stay exact.
export * from './Bars';
export * from './Funnel';
export * from './Heatmap';
export * from './series';
export * from './Sparkline';
export * from './Trend';
