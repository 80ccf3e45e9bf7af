package kernel

// Speller turns records of digits into texts of one length, such as 16 bytes into a UUID. A record has its first digit in the
// lowest bits. There is no portable version: a loop over the digits needs none of these tables.
type Speller struct {
	steps     []spellStep
	alphabet  [maxAlphabet]uint8
	digitBits uint8
	length    int // of a text
	reads     int // how many bytes are read from the beginning of a record

	sumOfRest uint64 // what the sums of the kernels lack
}

// spellStep makes stepBytes bytes of a text. The assembly knows its layout.
type spellStep struct {
	pairs       [2 * stepBytes]uint8 // for each byte: the two bytes that its digit lies in, counted from the step's first
	multipliers [stepBytes]uint16    // shift the digit to the top of these; 0 where the text has no digit
	flips       [stepBytes]uint8     // turn the letter of digit 0 into the text's byte where it has no digit
	first       uint64               // the step's first byte of the record
	_           uint64
}

const (
	stepBytes   = 16
	maxAlphabet = 64
)

// NewSpeller returns the speller of texts that are the skeleton but for some ascending positions, where each has a letter of an
// alphabet of 1<<digitBits. It returns nil if the processor has no fast way for them.
func NewSpeller(skeleton, positions, alphabet []byte, digitBits uint8) *Speller {
	if !active.spells || len(alphabet) > maxAlphabet || len(positions) == 0 {
		return nil
	}
	s := &Speller{steps: make([]spellStep, (len(skeleton)+stepBytes-1)/stepBytes), digitBits: digitBits, length: len(skeleton)}
	copy(s.alphabet[:], alphabet)
	digit := 0
	for at, fixed := range skeleton {
		step, lane := &s.steps[at/stepBytes], at%stepBytes
		bit := digit * int(digitBits)
		if lane == 0 {
			step.first = uint64(bit / 8)
			s.reads = bit/8 + stepBytes
		}
		if digit == len(positions) || int(positions[digit]) != at {
			step.flips[lane] = fixed ^ alphabet[0]
			continue
		}
		step.pairs[2*lane] = uint8(bit/8 - int(step.first))
		step.pairs[2*lane+1] = step.pairs[2*lane] + 1
		step.multipliers[lane] = 1 << (16 - int(digitBits) - bit%8)
		digit++
	}
	s.sumOfRest = sumOfRest(skeleton, positions, alphabet[0])
	return s
}

// Append appends the text of the record that data begins with, and may write to the spare capacity of dst. It returns false if
// dst or data has too few bytes to spare.
func (s *Speller) Append(dst, data []byte) ([]byte, bool) {
	spare := dst[len(dst):cap(dst)]
	if len(spare) < stepBytes*len(s.steps) || len(data) < s.reads {
		return dst, false
	}
	s.spell(spare, data)
	return dst[:len(dst)+s.length], true
}

// Reads returns how many bytes are read from the beginning of a record.
func (s *Speller) Reads() int { return s.reads }
