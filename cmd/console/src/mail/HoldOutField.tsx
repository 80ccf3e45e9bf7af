import { GuardSwitch } from './GuardSwitch';
import { NumberInput, type Editing } from './inputs';
import type { Options } from './options';

/** `along` are the options that are switched on with it. */
export function HoldOutField(props: Editing<Options> & { along?: Partial<Options> }) {
  return (
    <GuardSwitch {...props} guard="holdout" initial="10" hint="They get nothing, and show what would have happened anyway.">
      {(share) => (
        <div className="row">
          Hold out <NumberInput label="Hold-out in percent" {...share} /> % at random
        </div>
      )}
    </GuardSwitch>
  );
}
