import { ChevronLeft, ChevronRight } from 'lucide-react';
import { Button } from './Button';
import { formatNumber } from './format';

interface Props {
  /** From 0. */
  page: number;
  size: number;
  total: number;
  onChange: (page: number) => void;
}

/** Says which rows of how many are shown, and turns the page. */
export function Pager({ page, size, total, onChange }: Props) {
  const last = Math.min(total, (page + 1) * size);
  return (
    <div className="row end" role="group" aria-label="Pages of the table">
      <span className="muted">{`${formatNumber(Math.min(last, page * size + 1))} to ${formatNumber(last)} of ${formatNumber(total)}`}</span>
      <Button aria-label="Previous page" isDisabled={page === 0} onPress={() => onChange(page - 1)}>
        <ChevronLeft />
      </Button>
      <Button aria-label="Next page" isDisabled={last >= total} onPress={() => onChange(page + 1)}>
        <ChevronRight />
      </Button>
    </div>
  );
}
