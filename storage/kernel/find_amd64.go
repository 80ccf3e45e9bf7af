//go:build amd64 && !noasm

package kernel

func wideFind(fast func(out *uint64, x *uint8, n int, at *[4]int, want *[4]uint8, caseBit, highBit uint8) uint64) func([]uint64, []byte, *Needle) bool {
	return func(out []uint64, x []byte, n *Needle) (found bool) {
		words := min(len(out), max(len(x)-n.at[3], 0)/64)
		if words > 0 {
			found = fast(&out[0], &x[0], words, &n.at, &n.want, n.caseBit, n.highBit) != 0
		}
		return words < len(out) && findGo(out[words:], x[64*words:], n) || found
	}
}
