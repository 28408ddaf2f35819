package declared

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheCacheIsBoundedInBytes(t *testing.T) {
	t.Parallel()
	list := NewList(OfPeople, []Entry{{ID: "u1", Name: "Mona"}})
	c := listCache{limit: 3 * list.bytes()}
	for i := range 10 {
		c.put(cacheKey{digest: strconv.Itoa(i / 2)}, list)
	}
	assert.Len(t, c.byKey, 3)
	assert.Equal(t, c.limit, c.bytes)
}
