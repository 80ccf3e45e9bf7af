package textpack

import (
	"cmp"
	"slices"
)

const (
	trainingRounds = 5        // symbols double in size with each, and the last one only selects
	sampleBytes    = 16 << 10 // about how much text is looked at in the last round
	samplePiece    = 256      // a longer text is sampled in pieces of this size
)

// tokens is the number of things that a text is split into in training: the codes of symbols, then 256 + each escaped byte.
const tokens = 512

// trainer makes symbol tables. Each round encodes a sample with the table so far, and fills the next table with the symbols
// and concatenations of two symbols that cover the most bytes.
type trainer struct {
	symbolEncoder
	sample     [][]byte
	counts     [tokens]uint32
	pairCounts [tokens * tokens]uint16 // all zero between rounds; a sample is too short for one to overflow
	seenPairs  []uint32                // the places in pairCounts that are not zero
	candidates []candidate
	places     map[symbol]int // in candidates
}

type candidate struct {
	symbol
	gain uint32 // bytes of the sample that it covers
}

// train makes a table for texts.
func (t *trainer) train(texts [][]byte) {
	t.takeSample(texts)
	t.reset()
	for round := 1; round <= trainingRounds; round++ {
		// The early rounds find short symbols, for which a part of the sample is enough.
		t.count(1 + (trainingRounds-round)/2)
		t.gatherCandidates(round < trainingRounds)
		t.reset()
		for _, c := range t.candidates {
			if t.n == maxSymbols {
				break
			}
			t.add(c.symbol)
		}
	}
}

// takeSample cuts the texts into pieces and picks those at even distances, so each text counts by its length.
func (t *trainer) takeSample(texts [][]byte) {
	total := 0
	for _, text := range texts {
		total += len(text)
	}
	t.sample = t.sample[:0]
	passed, taken := 0, 0
	for _, text := range texts {
		for piece := range slices.Chunk(text, samplePiece) {
			if taken*total <= passed*sampleBytes {
				t.sample = append(t.sample, piece)
				taken += len(piece)
			}
			passed += len(piece)
		}
	}
}

// count counts the tokens of every step-th text of the sample, and the pairs of neighbours.
func (t *trainer) count(step int) {
	clear(t.counts[:])
	for i := 0; i < len(t.sample); i += step {
		previous := -1
		for text := t.sample[i]; len(text) > 0; {
			code, size := t.match(text)
			token := int(code)
			if code == escape {
				token = 256 + int(text[0])
			}
			t.counts[token]++
			if size > 1 {
				t.counts[256+int(text[0])]++ // the byte alone stays a candidate, for texts outside the sample
			}
			if previous >= 0 {
				t.countPair(uint32(previous*tokens + token))
			}
			previous = token
			text = text[size:]
		}
	}
}

func (t *trainer) countPair(pair uint32) {
	if t.pairCounts[pair] == 0 {
		t.seenPairs = append(t.seenPairs, pair)
	}
	t.pairCounts[pair]++
}

func (t *trainer) symbolOf(token uint32) symbol {
	if token >= 256 {
		return symbol{uint64(token - 256), 1}
	}
	return symbol{t.table.Values[token], t.table.Sizes[token]}
}

// gatherCandidates turns the counts into candidates, the best first. Their order is total, so equal samples give equal tables.
func (t *trainer) gatherCandidates(concatenate bool) {
	const (
		minPairCount = 3 // rarer pairs are chance
		byteWeight   = 4 // a byte without a symbol takes two bytes, also where the sample does not show it
	)
	t.candidates = t.candidates[:0]
	if t.places == nil {
		t.places = map[symbol]int{}
	}
	clear(t.places)
	for token, count := range t.counts {
		if count == 0 {
			continue
		}
		s := t.symbolOf(uint32(token))
		if s.size == 1 {
			count *= byteWeight
		}
		t.propose(s, count)
	}
	for _, pair := range t.seenPairs {
		count := uint32(t.pairCounts[pair])
		t.pairCounts[pair] = 0
		first := t.symbolOf(pair / tokens)
		if concatenate && count >= minPairCount && first.size < maxSymbolBytes {
			t.propose(first.followedBy(t.symbolOf(pair%tokens)), count)
		}
	}
	t.seenPairs = t.seenPairs[:0]
	slices.SortFunc(t.candidates, func(a, b candidate) int {
		if a.gain != b.gain {
			return cmp.Compare(b.gain, a.gain)
		}
		return cmp.Or(cmp.Compare(a.value, b.value), cmp.Compare(a.size, b.size))
	})
}

func (t *trainer) propose(s symbol, count uint32) {
	place, known := t.places[s]
	if !known {
		place = len(t.candidates)
		t.places[s] = place
		t.candidates = append(t.candidates, candidate{symbol: s})
	}
	t.candidates[place].gain += count * uint32(s.size)
}
