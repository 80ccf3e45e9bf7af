package random

import (
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestPasses(t *testing.T) { testseed.Draw(t) }

func TestPanics(t *testing.T) { panic(testseed.Draw(t)) }

func TestSkips(t *testing.T) { t.Skip(testseed.Draw(t)) }

func TestDrawsNothing(t *testing.T) { t.Error("the search must not run this") }
