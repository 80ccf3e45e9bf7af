// Package sample has a test for each outcome that the gate must tell apart.
package sample

import (
	"os"
	"testing"
)

func skipIfShort(t *testing.T) {
	if testing.Short() {
		t.Skip("long")
	}
}

func TestPasses(t *testing.T) { t.Log("noise") }

func TestLong(t *testing.T) { skipIfShort(t) }

func TestSkipsAPart(t *testing.T) {
	t.Run("first", func(t *testing.T) { t.Skip("noise") })
	t.Run("second", func(*testing.T) {})
}

func TestFails(t *testing.T) { t.Error("wrong answer") }

func TestCrashes(t *testing.T) {
	t.Log("last words")
	os.Exit(2)
}
