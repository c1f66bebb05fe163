// What "jubatus learn" has measured, which is in the id of its model file.
import {percent, plural, short} from './words.js';

// measured returns a headline and a sentence for the status of a server, or nothing.
export function measured(status) {
  const found = /^learn (accuracy|rmse)=(\S+) baseline=(\S+) learned=(\d+) tested=(\d+)(?: |$)/.exec(status.last_loaded_id);
  if (!found) return null;
  const [value, baseline, learned, tested] = found.slice(2).map(Number);
  const isPath = /[./]/.test(status.last_loaded_path); // the servers of a cluster get only the content of a file
  const file = isPath ? status.last_loaded_path.split('/').pop() : 'the model’s file';
  const how = tested ? `on ${plural(tested, 'test row')}, after learning ${plural(learned, 'row')}` : `on ${plural(learned, 'row')}, each answered before it was learned`;
  const [title, other] = found[1] === 'rmse' ? [`Off by ${short(value)} (RMSE)`, `The mean is off by ${short(baseline)}.`]
    : [`${(value < 1 ? Math.min(99.9, 100 * value) : 100).toFixed(1)} % right`, `The most common label is right for ${percent(baseline)}.`];
  return {title, text: `as jubatus learn measured ${file} ${how}. ${other}`};
}
