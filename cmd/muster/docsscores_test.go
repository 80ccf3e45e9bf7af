package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// customer is what the models know of one; times are in weeks.
type customer struct{ repeats, last, age, spend float64 }

// The parameters and the horizon of churn-and-lifetime-value.md.
const (
	rateShape, rateScale                 = 0.243, 4.414
	dropoutA, dropoutB                   = 0.793, 2.426
	valueShape, valuePrior, valuePriorBy = 6.25, 3.74, 15.44
	horizonWeeks                         = 13
)

// integral integrates f over the positive numbers, by the trapezoidal rule over their logarithms.
func integral(f func(float64) float64) (sum float64) {
	const step = 0.02
	for log := -40.0; log < 20; log += step {
		sum += f(math.Exp(log)) * math.Exp(log) * step
	}
	return sum
}

// scores integrates over what the models do not know of the customer. It uses none of the page's closed forms.
func (c customer) scores() (alive, purchases, orderValue float64) {
	// The chance p to leave after a purchase has a beta distribution, and is integrated by its odds.
	overDropout := func(f func(p float64) float64) float64 {
		return integral(func(odds float64) float64 {
			p := odds / (1 + odds)
			return math.Pow(p, dropoutA-1) * math.Pow(1-p, dropoutB+1) * f(p)
		})
	}
	// The rate of purchases has a gamma distribution. This is, up to a constant, the likelihood of the purchases in so many weeks.
	inWeeks := func(weeks float64) float64 { return math.Pow(rateScale+weeks, -(rateShape + c.repeats)) }
	stayed := overDropout(func(p float64) float64 { return math.Pow(1-p, c.repeats) }) * inWeeks(c.age)
	left := 0.0
	if c.repeats > 0 {
		left = overDropout(func(p float64) float64 { return p * math.Pow(1-p, c.repeats-1) }) * inWeeks(c.last)
	}
	// At a rate λ, a customer who is alive makes (1 − exp(−λpt)) / p purchases in t weeks.
	purchases = overDropout(func(p float64) float64 {
		return math.Pow(1-p, c.repeats) * -math.Expm1(-(rateShape+c.repeats)*math.Log1p(p*horizonWeeks/(rateScale+c.age))) / p
	}) * inWeeks(c.age) / (stayed + left)

	// Values have a gamma distribution whose rate has one too. The density is scaled to 1 near its peak.
	shape, rate := valuePrior+valueShape*(c.repeats+1), valuePriorBy+c.spend
	density := func(v float64) float64 { return math.Exp((shape-1)*math.Log(v*rate/shape) - v*rate + shape) }
	orderValue = integral(func(v float64) float64 { return density(v) * valueShape / v }) / integral(density)
	return stayed / (stayed + left), purchases, orderValue
}

// TestDocsScoresFollowTheModels runs churn-and-lifetime-value.md, and then scores random customers with its named values.
func TestDocsScoresFollowTheModels(t *testing.T) {
	testseed.SkipIfQuick(t)
	const name = "../../docs/how-to/churn-and-lifetime-value.md"
	p := &page{t: t, url: testServer(t), dir: t.TempDir()}
	p.runFile(name, p.run)

	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	today := time.Date(2026, 10, 1, 0, 0, 0, 0, time.UTC)
	customers := make([]customer, 60)
	file := "contact,time,amount\n"
	for i := range customers {
		c := &customers[i]
		age := i * i / 4 // days; from a customer of today to one of years
		c.age = float64(age) / 7
		c.repeats = -1
		for day := 0; day <= age && c.repeats < float64(i%30); day += 1 + random.IntN(1+age/5) {
			amount := 1 + random.IntN(200)
			file += fmt.Sprintf("r%d,%s,%d\n", i, today.AddDate(0, 0, day-age).Format(time.DateOnly), amount)
			c.repeats++
			c.last = float64(day) / 7
			c.spend += float64(amount)
		}
	}
	if err := os.WriteFile(filepath.Join(p.dir, "random.csv"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	p.statements("COPY purchase FROM 'random.csv'", false)
	for i, c := range customers {
		alive, purchases, orderValue := c.scores()
		tolerance := 2e-2 // as the page promises
		if c.age >= horizonWeeks {
			tolerance = 1e-4
		}
		ask := fmt.Sprintf("SELECT alive, purchases, order_value, clv FROM contacts WHERE id = 'r%d' AS OF '2026-10-01'", i)
		cells := strings.Split(strings.Fields(muster(t, exitOK, "query", "--url", p.url, "--base", p.base, "--format", "csv", "-c", ask))[1], ",")
		for k, want := range [][2]float64{{alive, 1e-6}, {purchases, tolerance}, {orderValue, 1e-6}, {purchases * orderValue, tolerance}} {
			if got, err := strconv.ParseFloat(cells[k], 64); err != nil || !(math.Abs(got/want[0]-1) <= want[1]) {
				t.Errorf("%+v: column %d is %s, want %v", c, k+1, cells[k], want[0])
			}
		}
	}
}
