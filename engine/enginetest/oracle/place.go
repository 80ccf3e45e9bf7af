package oracle

import (
	"math"
	"math/big"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// hasObject is HAS and HAS NO: never unknown.
func (c *compiler) hasObject(h *ast.HasObject, sc scope) (node, error) {
	sel, err := c.selector(h.Sel, sc)
	if err != nil {
		return node{}, err
	}
	if !sel.object {
		return node{}, diag.New(diag.Invalid, h.Sel.At, "HAS asks for objects; events are asked for by DID")
	}
	return node{t: typ{kind: kBool}, ev: func(en *env) val { return boolean((len(sel.events(en)) > 0) != h.No) }}, nil
}

// localHour is the hour that the clock shows in the zone that a text names; null if it names none.
func (c *compiler) localHour(e *ast.Call, sc scope) (node, error) {
	x, err := c.wants(e.Args[0], sc, kText)
	if err == nil && x.lit != nil {
		_, err = c.in(&ast.Literal{Text: *x.lit, At: x.at})
	}
	return mapped(x, typ{kind: kInt}, func(en *env, v val) val {
		z, err := loadZone(v.s)
		if err != nil || v.s == "" {
			return null
		}
		_, ofDay := z.local(en.clock)
		return integer(ofDay / 3600_000)
	}), err
}

// earthKM is the mean radius of the earth.
const earthKM = 6371.0088

// distance is the great circle between two places by the haversine, a FLOAT.
func (c *compiler) distance(e *ast.Call, sc scope) (node, error) {
	var args []node
	for _, a := range e.Args {
		n, err := c.wants(a, sc, kInt, kDecimal, kFloat)
		if err != nil {
			return n, err
		}
		args = append(args, n)
	}
	return node{t: typ{kind: kFloat}, ev: func(en *env) val {
		var at [4]float64
		for i, a := range args {
			v := a.ev(en)
			if !v.ok {
				return null
			}
			f, _ := v.r.Float64()
			at[i] = f * math.Pi / 180
		}
		h := haversine(at[2]-at[0]) + math.Cos(at[0])*math.Cos(at[2])*haversine(at[3]-at[1])
		r := new(big.Rat).SetFloat64(2 * earthKM * math.Asin(math.Sqrt(min(1, h))))
		return val{ok: r != nil, r: r}
	}}, nil
}

func haversine(x float64) float64 { return math.Sin(x/2) * math.Sin(x/2) }
