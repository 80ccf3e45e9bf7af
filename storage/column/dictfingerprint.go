package column

import "github.com/musterdb/muster/storage/internal/textpack"

// Fingerprints sets out[i] to a hash of the text of codes[i], for at most FetchCodes codes below Len. Equal texts have equal ones in
// all dictionaries of a process. Ids are not decoded for it. Different texts with equal ones are easy to make up, so that may only
// cost time.
func (r *TextReader) Fingerprints(out []uint64, d *Dict, codes []uint32) {
	for done := 0; done < len(codes); {
		n := 0
		if packed, first := d.packedOf(codes[done]); packed != nil {
			n = packed.Fingerprints(out[done:], codes[done:], first)
		}
		if n == 0 {
			n = r.fingerprintDecoded(out[done:], d, codes[done:])
		}
		done += n
	}
}

// fingerprintDecoded is Fingerprints that decodes the texts. It stops when it has some KiB, and returns how many it has set.
func (r *TextReader) fingerprintDecoded(out []uint64, d *Dict, codes []uint32) int {
	const decodedBytes = 8 << 10
	// A text that was just written is slow to read, so several are decoded before the first is hashed.
	var room [FetchCodes]int32
	texts, ends := d.AppendTexts(r.buf[:0], room[:0], codes, decodedBytes)
	r.buf = texts
	from := int32(0)
	for i, end := range ends {
		out[i] = textpack.Fingerprint(texts[from:end])
		from = end
	}
	return len(ends)
}

// TextFingerprint returns what [TextReader.Fingerprints] gives a text.
func TextFingerprint(text []byte) uint64 { return textpack.Fingerprint(text) }
