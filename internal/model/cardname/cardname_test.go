package cardname_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/model/cardname"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestSplit(t *testing.T) {
	t.Parallel()
	id := tracker.KeyedCardID("a")
	for list, want := range map[string][]string{
		"":                          nil,
		" , ":                       nil,
		"work-7 work-9,#3  key:a":   {"work-7", "work-9", "#3", "key:a"},
		"Task 12, Task 13 ,NW-1":    {"Task 12", "Task 13", "NW-1"},
		id + " octo/hello#12, № 12": {id, "octo/hello#12", "№ 12"},
	} {
		assert.Equal(t, want, cardname.Split(list), list)
	}
}
