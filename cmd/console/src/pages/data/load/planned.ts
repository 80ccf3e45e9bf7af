import type { Schema } from '../../../api';
import type { Sample } from './guess';
import type { Plan } from './plan';

/** What the parts of the form for a plan are given. */
export interface Planned {
  plan: Plan;
  onChange: (plan: Plan) => void;
  sample: Sample;
  schema: Schema;
}
