package digits

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// edges are numbers with a change of length beside them.
func edges() (all []uint64) {
	all = append(all, 0, 1, math.MaxInt64, math.MaxInt64+1, math.MaxUint64)
	for _, p := range powers {
		all = append(all, p-1, p, p+1)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for range 10_000 {
		all = append(all, rng.Uint64()>>rng.IntN(64))
	}
	return all
}

func TestIntegers(t *testing.T) {
	for _, v := range edges() {
		if got, want := string(AppendInt([]byte("x"), int64(v))), "x"+strconv.FormatInt(int64(v), 10); got != want {
			t.Fatalf("%s, want %s", got, want)
		}
		var out Room
		if got, want := string(out[:PutInt(&out, int64(v))]), strconv.FormatInt(int64(v), 10); got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	}
}

func TestManyIntegers(t *testing.T) {
	var values []int64
	for _, v := range edges() {
		values = append(values, int64(v))
	}
	text, ends := make([]byte, 1+len(values)*len(Room{})), make([]int32, len(values))
	PutInts(text, 1, ends, values)
	from := int32(1)
	for i, end := range ends {
		if got, want := string(text[from:end]), strconv.FormatInt(values[i], 10); got != want {
			t.Fatalf("%s, want %s", got, want)
		}
		from = end
	}
}

// slowDecimal places the point in the digits as text.
func slowDecimal(v int64, scale int) string {
	d := new(big.Int).Abs(big.NewInt(v)).String()
	if len(d) <= scale {
		d = strings.Repeat("0", scale-len(d)+1) + d
	}
	if scale > 0 {
		d = d[:len(d)-scale] + "." + d[len(d)-scale:]
	}
	if v < 0 {
		d = "-" + d
	}
	return d
}

func TestDecimals(t *testing.T) {
	for scale := range MaxScale + 1 {
		for _, u := range edges() {
			v := int64(u)
			if got, want := string(AppendDecimal(nil, v, uint8(scale))), slowDecimal(v, scale); got != want {
				t.Fatalf("%d with %d decimals is %s, want %s", v, scale, got, want)
			}
			var out Room
			if n := PutMoney(&out, v); scale == 2 && string(out[:n]) != slowDecimal(v, 2) {
				t.Fatalf("%d as money is %s, want %s", v, out[:n], slowDecimal(v, 2))
			}
		}
	}
}

// TestEight holds every number of four digits, in both halves.
func TestEight(t *testing.T) {
	for v := range uint32(10_000) {
		for _, x := range []uint32{v, v * 10_000, v*10_000 + 9999 - v} {
			if got, want := binary.LittleEndian.AppendUint64(nil, eight(x)|zeros), fmt.Sprintf("%08d", x); string(got) != want {
				t.Fatalf("%s, want %s", got, want)
			}
		}
	}
}

func BenchmarkPut(b *testing.B) {
	var out Room
	for name, mask := range map[string]int64{"short": 1<<13 - 1, "long": 1<<44 - 1} {
		b.Run(name+" int", func(b *testing.B) {
			for i := range int64(b.N) {
				PutInt(&out, i*0x9e3779b97f4a&mask)
			}
		})
		b.Run(name+" money", func(b *testing.B) {
			for i := range int64(b.N) {
				PutMoney(&out, i*0x9e3779b97f4a&mask)
			}
		})
	}
}
