package tracker

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFoldCache(t *testing.T) { // not parallel: testing.AllocsPerRun
	for i := range 2 * len(folds) { // so that labels share slots
		label := fmt.Sprint("Größe ", i)
		require.Equal(t, foldUnicode(label), Fold(label))
	}
	require.Zero(t, testing.AllocsPerRun(10, func() { Fold("Größe") }))
}
