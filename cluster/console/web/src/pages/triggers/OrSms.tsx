import * as blank from '../../builder/model/blank';
import type { Group, Row } from '../../builder/model/draft';
import { sameTree } from '../../builder/model/read';
import { write } from '../../builder/model/write';
import { Checkbox, Sentence } from '../../ui';
import type { Consent } from '../campaigns/consent';
import type { Draft } from './draft';
import { useFieldOffers } from './fields';
import type { Editing } from './inputs';

const requiredRows = (group: Group): Row[] => (group.join === 'and' && !group.not ? group.rows : [group]);

/** Sends by mail where a contact has agreed to it, and else by SMS. */
export function OrSms({ consent, value: draft, onChange }: Editing<Draft> & { consent: Consent }) {
  const { on, conditions } = draft;
  const { implied, phones } = useFieldOffers()(on);
  const choose = (isOn: boolean) => {
    // On an event the consent to mail is among the rows, where it would leave out all who are to get the SMS.
    const ofMail = on.kind === 'event' ? requiredRows(consent.rows) : [];
    const own = requiredRows(conditions.ofContact).filter((row) => !ofMail.some((other) => sameTree(write(row).tree, write(other).tree)));
    const orSms = isOn ? { mail: consent.rows, either: `((${consent.text}) OR (${consent.sms}))` } : undefined;
    // Beside the version, the server no longer sends by itself what it does without any field.
    const fields = isOn ? [...new Set([...(draft.fields.length > 0 ? draft.fields : implied), ...phones])] : draft.fields;
    onChange({ ...draft, fields, conditions: { ...conditions, orSms, ofContact: blank.group('and', isOn ? own : [...ofMail, ...own]) } });
  };
  return (
    <div className="guard">
      <Checkbox isSelected={conditions.orSms !== undefined} isDisabled={draft.split !== undefined} onChange={choose}>
        Send an SMS to those who may not be mailed
      </Checkbox>
      {draft.split && <p className="description">It needs the two versions, which the split below uses.</p>}
      {conditions.orSms && (
        <div className="description">
          <p>
            Version A is the mail: <Sentence condition={consent.text} />
          </p>
          <p>
            Version B is the SMS, for the others who have agreed to that: <Sentence condition={consent.sms} />
          </p>
          <p>
            Each message has <code>version</code> among its data. Your tool must send no mail for B.
          </p>
        </div>
      )}
    </div>
  );
}
