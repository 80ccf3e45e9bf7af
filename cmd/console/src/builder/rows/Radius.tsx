import { Words } from '../../ui';
import type * as draft from '../model/draft';
import type { Scope } from '../model/vocabulary';
import { isAmount, isLatitude, isLongitude } from '../model/write';
import { Break, Choice, Input, type Choices } from './chips';
import { member, type Editing } from './context';
import { Operand } from './Operand';

const reaches: Choices<draft.Radius['op']> = [
  ['<=', 'is at most'],
  ['<', 'is less than'],
  ['>', 'is more than'],
  ['>=', 'is at least'],
];

export function Radius({ scope, ...editing }: Editing<draft.Radius> & { scope: Scope }) {
  return (
    <>
      <Choice label="Near or far" choices={reaches} {...member(editing, 'op')} />
      <Input label="Kilometres" valid={isAmount} {...member(editing, 'km')} /> <Words>km from latitude</Words>
      <Input label="Latitude of the place" valid={isLatitude} {...member(editing, 'north')} /> <Words>and longitude</Words>
      <Input label="Longitude of the place" valid={isLongitude} {...member(editing, 'east')} />
      <Break />
      <Words>going by</Words>
      <Operand scope={scope} label="Their latitude" {...member(editing, 'latitude')} />
      <Operand scope={scope} label="Their longitude" {...member(editing, 'longitude')} />
    </>
  );
}
