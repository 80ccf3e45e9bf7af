package textpack

// beyondASCII has the highest bit of each byte of a word.
const beyondASCII = 0x8080808080808080

// ASCIILength returns the length of the text of a place without decoding it; false if the text may have a byte beyond ASCII.
func (s *Segment) ASCIILength(place int) (length int, ok bool) {
	p, entry, holdsText := s.entry(place)
	switch {
	case !holdsText:
		return 0, true
	case p != nil:
		return len(p.skeleton), p.isASCII
	case s.symbols == nil:
		return len(s.prefix) + len(entry), s.prefixIsASCII && IsASCII(entry)
	}
	var letters uint64
	table := s.symbols
	for i := 0; i < len(entry); i++ {
		code := entry[i]
		length += int(table.Sizes[code])
		letters |= table.Values[code]
		if code == escape && i+1 < len(entry) {
			i++
			length++
			letters |= uint64(entry[i])
		}
	}
	return len(s.prefix) + length, s.prefixIsASCII && letters&beyondASCII == 0
}

// IsASCII says whether a text has no byte beyond ASCII.
func IsASCII(text []byte) bool {
	var letters uint64
	for ; len(text) > 8; text = text[8:] {
		letters |= firstWord(text)
	}
	return (letters|firstWord(text))&beyondASCII == 0
}
