package kernel

// Needle is a text to search for. Only four of its bytes are compared, so a search finds all places where it begins, and
// rarely another.
type Needle struct {
	at      [4]int // ascending from 0
	want    [4]uint8
	caseBit uint8 // set in each byte before it is compared
	highBit uint8 // a byte with this bit is always found
}

// NewNeedle returns the needle of a text that is not empty. With fold it is found in either case, and so is every byte beyond
// ASCII, since some such characters have an ASCII letter as their other case.
func NewNeedle(text string, fold bool) Needle {
	var n Needle
	if fold {
		n.caseBit, n.highBit = 0x20, 0x80
	}
	for k := range n.at {
		n.at[k] = k * (len(text) - 1) / (len(n.at) - 1)
		n.want[k] = text[n.at[k]] | n.caseBit
	}
	return n
}

// Find sets bit i of out where the needle may begin at x[i], for 64 places a word or as many as x has. Unlike other kernels it
// clears no bit, so that the places of several needles add up. It says whether it found any.
func Find(out []uint64, x []byte, n *Needle) bool { return active.find(out, x, n) }

func findGo(out []uint64, x []byte, n *Needle) (found bool) {
	for i, c := range x[:min(len(x), 64*len(out))] {
		if c&n.highBit != 0 || c|n.caseBit == n.want[0] && i+n.at[3] < len(x) &&
			x[i+n.at[3]]|n.caseBit == n.want[3] && x[i+n.at[1]]|n.caseBit == n.want[1] && x[i+n.at[2]]|n.caseBit == n.want[2] {
			out[i>>6] |= 1 << (i & 63)
			found = true
		}
	}
	return found
}
