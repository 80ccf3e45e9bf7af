package admission

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// poolOf returns a guard whose pool has so many bytes once the garbage is collected.
func poolOf(bytes, garbage int64) *Memory {
	m := NewMemory(100, func() int64 { return statementWatermark - bytes + garbage })
	m.collect = func() { garbage = 0 }
	return m
}

func TestStatementsShareOnePool(t *testing.T) {
	m := poolOf(50, 40)
	a, b := m.NewReservation(greedy), m.NewReservation(greedy)
	if err := errors.Join(a.Reserve(30), b.Reserve(20)); err != nil {
		t.Fatalf("garbage has kept a statement out: %v", err)
	}
	if err := b.Reserve(1); !IsRefusal(err) {
		t.Fatalf("an empty pool answered %v", err)
	}
	a.ReleaseAll()
	a.Release(30) // a table that ends after its statement
	if err := b.Reserve(30); err != nil || m.Reserved() != 50 {
		t.Errorf("%v; %d bytes are reserved, want 50", err, m.Reserved())
	}
}

// grow is a statement that reserves a byte every 10 ms.
func grow(t *testing.T, m *Memory, base schema.BaseID, bytes int) error {
	r := m.NewReservation(base)
	attempt := func() (err error) {
		defer r.ReleaseAll()
		for i := 0; i < bytes && err == nil; i++ {
			err = r.Reserve(1)
			time.Sleep(10 * time.Millisecond)
		}
		return err
	}
	if err := attempt(); err != nil {
		return m.Retry(t.Context(), base, err, attempt)
	}
	return nil
}

func TestRefusedStatementsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, bases := range []int{1, 3, 10} {
			m := poolOf(50, 0)
			var all sync.WaitGroup
			for i := range 15 - min(bases, 5) {
				all.Go(func() {
					if err := grow(t, m, schema.BaseID(1+i%bases), 50); err != nil {
						t.Errorf("among %d bases: %v", bases, err)
					}
				})
			}
			all.Wait()
		}
	})
}

func TestWaitingForMemoryEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, began := poolOf(10, 0), time.Now()
		if err := grow(t, m, greedy, 11); !IsRefusal(err) || time.Since(began) > maxDrainWait {
			t.Errorf("a statement that never fits: %v after %v", err, time.Since(began))
		}
		slow := m.NewReservation(greedy)
		slow.Reserve(5)
		time.AfterFunc(maxRetryWait*3/2, slow.ReleaseAll)
		if first, second := grow(t, m, greedy, 6), grow(t, m, greedy, 6); !IsRefusal(first) || second != nil {
			t.Errorf("beside a statement that goes on: %v; beside one that ends in time: %v", first, second)
		}
	})
}

func TestAStatementDoesNotWaitForItsOwnParts(t *testing.T) {
	m := poolOf(50, 0)
	whole := m.NewReservation(greedy)
	part := m.NewReservation(greedy).Within(whole.WithParts(t.Context()))
	if err := errors.Join(part.Reserve(20), whole.Reserve(30)); err != nil {
		t.Fatal(err)
	}
	if err := whole.Reserve(1); !IsRefusal(err) || !whole.Outgrown() {
		t.Errorf("beside its part: %v, outgrown: %v", err, whole.Outgrown())
	}
	part.ReleaseAll()
	if err := m.NewReservation(greedy).Reserve(20); err != nil {
		t.Fatal(err)
	}
	if err := whole.Reserve(1); !IsRefusal(err) || whole.Outgrown() {
		t.Errorf("beside another statement: %v, outgrown: %v", err, whole.Outgrown())
	}
}

func TestAPartOutgrowsThePoolForItsStatement(t *testing.T) {
	m := poolOf(50, 0)
	whole := m.NewReservation(greedy)
	part := m.NewReservation(greedy).Within(whole.WithParts(t.Context()))
	if err := errors.Join(whole.Reserve(10), part.Reserve(41)); !IsRefusal(err) || !whole.Outgrown() || !part.Outgrown() {
		t.Errorf("%v; outgrown: %v and %v", err, whole.Outgrown(), part.Outgrown())
	}
}
