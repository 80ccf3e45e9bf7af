package textpack

import (
	"encoding/binary"
	"math"
	"sync"
)

// MaxBytes bounds the texts of one segment together, and so the scratch memory of packing.
const MaxBytes = 32 << 20

// minPatternTexts is the number of texts of one length below which no pattern is tried.
const minPatternTexts = 16

// Pack returns the bytes of a segment, in memory from allocate. texts are those of the places that are present, in order,
// and have at most MaxBytes together.
func Pack(texts [][]byte, present *Presence, allocate func(size int) []byte) []byte {
	p := packers.Get().(*packer)
	defer p.release()
	p.chooseEncodings(texts)
	p.encodeEntries(texts)
	head := p.appendHead(p.head[:0], present)
	p.head = head
	mem := allocate(len(head) + len(p.entries) + paddingBytes)
	copy(mem, head)
	copy(mem[len(head):], p.entries)
	clear(mem[len(mem)-paddingBytes:])
	return mem
}

// packer is the scratch memory of Pack, about a megabyte.
type packer struct {
	trainer  trainer
	byLength [maxPatternBytes + 1][][]byte

	// The encodings of the segment at hand:
	patterns   []pattern
	tags       [maxPatternBytes + 1]uint8 // by the length of a text: its pattern plus 1, or 0
	others     [][]byte                   // the texts without a pattern, less the prefix
	prefix     []byte
	useSymbols bool

	entries []byte
	offsets []uint32 // of each entry, and of the end
	head    []byte
}

var packers = sync.Pool{New: func() any { return new(packer) }}

// release gives the packer back without its references to the caller's texts.
func (p *packer) release() {
	for _, group := range &p.byLength {
		clear(group)
	}
	clear(p.others[:cap(p.others)])
	clear(p.trainer.sample[:cap(p.trainer.sample)])
	p.prefix = nil
	packers.Put(p)
}

func (p *packer) tagOf(text []byte) uint8 {
	if len(text) > maxPatternBytes {
		return 0
	}
	return p.tags[len(text)]
}

// fixed says whether all texts have one pattern.
func (p *packer) fixed() bool { return len(p.patterns) == 1 && len(p.others) == 0 }

// chooseEncodings decides which lengths of texts get a pattern, and how the other texts are stored.
func (p *packer) chooseEncodings(texts [][]byte) {
	p.groupByLength(texts)
	p.patterns = p.patterns[:0]
	clear(p.tags[:])

	// No symbol table beats four bits a digit, or random digits, without offsets. So the most common ids need no training.
	if len(texts) >= minPatternTexts && len(texts[0]) <= maxPatternBytes && len(p.byLength[len(texts[0])]) == len(texts) {
		if only := patternOf(texts); only.digitBits <= 4 || only.looksRandom(texts[:minPatternTexts]) {
			p.addPattern(only)
			p.chooseForOthers(texts)
			return
		}
	}

	p.chooseForOthers(texts)
	if p.choosePatterns(len(texts)) {
		p.chooseForOthers(texts) // the symbols are now free for the texts that are left
	}
}

func (p *packer) groupByLength(texts [][]byte) {
	for length := range p.byLength {
		p.byLength[length] = p.byLength[length][:0]
	}
	for _, text := range texts {
		if len(text) <= maxPatternBytes {
			p.byLength[len(text)] = append(p.byLength[len(text)], text)
		}
	}
}

func (p *packer) addPattern(found pattern) {
	p.patterns = append(p.patterns, found)
	p.tags[len(found.skeleton)] = uint8(len(p.patterns))
}

// choosePatterns gives a pattern to the lengths whose texts are smaller so than as others, and says whether there are any.
func (p *packer) choosePatterns(texts int) bool {
	const trialTexts = 2 * minPatternTexts
	saved := 0
	for _, group := range &p.byLength {
		if len(group) < minPatternTexts || len(p.patterns) == maxPatterns {
			continue
		}
		// More texts only make a pattern's records longer, so a few are enough to rule it out.
		trial := group[:min(len(group), trialTexts)]
		asOthers := p.bytesAsOthers(trial) * len(group) / len(trial)
		if found := patternOf(trial); found.recordBytes()*len(group) >= asOthers {
			continue
		}
		found := patternOf(group)
		saving := asOthers - found.recordBytes()*len(group) - found.storedBytes()
		if len(group) == texts {
			saving += 3 * texts // no tags and no offsets
		}
		if saving > 0 {
			p.addPattern(found)
			saved += saving
		}
	}
	if saved <= texts { // what the tags take
		p.patterns = p.patterns[:0]
		clear(p.tags[:])
	}
	return len(p.patterns) > 0
}

// bytesAsOthers returns the size of the entries of some texts that have the prefix.
func (p *packer) bytesAsOthers(texts [][]byte) int {
	p.entries = p.entries[:0]
	for _, text := range texts {
		p.entries = p.appendOther(p.entries, text)
	}
	return len(p.entries)
}

// chooseForOthers finds the prefix of the texts without a pattern, and a symbol table if that makes them smaller.
func (p *packer) chooseForOthers(texts [][]byte) {
	p.others = p.others[:0]
	for _, text := range texts {
		if p.tagOf(text) == 0 {
			p.others = append(p.others, text)
		}
	}
	p.prefix = commonPrefix(p.others)
	plainBytes := 0
	for i := range p.others {
		p.others[i] = p.others[i][len(p.prefix):]
		plainBytes += len(p.others[i])
	}
	p.useSymbols = false
	if plainBytes <= 2*symbolTableBytes {
		return
	}

	p.trainer.train(p.others)
	sampled := 0
	p.entries = p.entries[:0]
	for _, text := range p.trainer.sample {
		sampled += len(text)
		p.entries = p.trainer.appendEncoded(p.entries, text)
	}
	// Texts outside the sample shrink a little less, and decoding takes time: a table must save an eighth.
	p.useSymbols = sampled > 0 && plainBytes*len(p.entries)/sampled+symbolTableBytes < plainBytes-plainBytes/8
}

func commonPrefix(texts [][]byte) []byte {
	if len(texts) == 0 {
		return nil
	}
	prefix := texts[0][:min(len(texts[0]), maxPrefix)]
	for _, text := range texts {
		prefix = prefix[:min(len(prefix), len(text))]
		for string(prefix) != string(text[:len(prefix)]) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	return prefix
}

func (p *packer) appendOther(dst, text []byte) []byte {
	text = text[len(p.prefix):]
	if p.useSymbols {
		return p.trainer.appendEncoded(dst, text)
	}
	return append(dst, text...)
}

func (p *packer) encodeEntries(texts [][]byte) {
	var digitsOf [maxPatterns]*digits
	for k := range p.patterns {
		digitsOf[k] = p.patterns[k].digits()
	}
	tagged := len(p.patterns) > 0 && !p.fixed()
	p.entries = p.entries[:0]
	p.offsets = append(p.offsets[:0], 0)
	for _, text := range texts {
		tag := p.tagOf(text)
		if tagged {
			p.entries = append(p.entries, tag)
		}
		if tag == 0 {
			p.entries = p.appendOther(p.entries, text)
		} else {
			p.entries = p.patterns[tag-1].appendRecord(p.entries, text, digitsOf[tag-1])
		}
		p.offsets = append(p.offsets, uint32(len(p.entries)))
	}
}

// appendHead appends all that stands before the entries.
func (p *packer) appendHead(dst []byte, present *Presence) []byte {
	le := binary.LittleEndian
	var flags, groupShift uint8
	if present.Count() < Texts {
		flags |= flagSparse
	}
	if p.useSymbols {
		flags |= flagSymbols
	}
	if p.fixed() {
		flags |= flagFixed
	} else {
		groupShift = groupShiftFor(p.offsets)
	}
	dst = append(dst, flags, uint8(len(p.patterns)), groupShift, uint8(len(p.prefix)))
	dst = le.AppendUint32(dst, uint32(len(p.entries)))
	if flags&flagSparse != 0 {
		for _, word := range present {
			dst = le.AppendUint64(dst, word)
		}
	}
	if p.useSymbols {
		for _, value := range &p.trainer.table.Values {
			dst = le.AppendUint64(dst, value)
		}
		dst = append(dst, p.trainer.table.Sizes[:]...)
	}
	if !p.fixed() {
		dst = appendOffsets(dst, p.offsets, groupShift)
	}
	for k := range p.patterns {
		dst = p.patterns[k].appendTo(dst)
	}
	return append(dst, p.prefix...)
}

// groupShiftFor returns the largest groups of offsets within which their distances fit 16 bits. Groups of one always do.
func groupShiftFor(offsets []uint32) uint8 {
	shift := uint8(maxGroupShift)
	for i, offset := range offsets {
		for offset-offsets[i>>shift<<shift] > math.MaxUint16 {
			shift--
		}
	}
	return shift
}

func appendOffsets(dst []byte, offsets []uint32, groupShift uint8) []byte {
	for i := 0; i < len(offsets); i += 1 << groupShift {
		dst = binary.LittleEndian.AppendUint32(dst, offsets[i])
	}
	for i, offset := range offsets {
		dst = binary.LittleEndian.AppendUint16(dst, uint16(offset-offsets[i>>groupShift<<groupShift]))
	}
	return dst
}
