package declared

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestASearchThroughAllBoardsIsBounded(t *testing.T) {
	const boardCount = 20
	person := func(board, i int) string { return fmt.Sprintf("%012x%012x", board, i) }
	boards := make(map[string]*tracker.Board)
	for b := range boardCount {
		entries := make([]Entry, tracker.BoardPeopleMax)
		for i := range entries {
			entries[i] = Entry{ID: person(b, i), Name: "Mona"}
		}
		id := fmt.Sprintf("b%02d", b)
		boards[id] = &tracker.Board{TenantID: t.Name(), ID: id, Declared: &tracker.Declaration{People: tracker.ListRef{ID: id, Digest: id}}}
		lists.put(cacheKey{t.Name(), OfPeople, id}, NewList(OfPeople, entries))
	}
	names := NamesOf(t.Context(), boardmem.New(), t.Name(), boards)
	found := func(board, id string) string {
		name, _ := names.PersonName(board, id)
		return name
	}
	assert.Equal(t, "Mona", found("", person(5, 1)))
	assert.Empty(t, found("", person(boardCount-1, 1)))
	assert.Equal(t, "Mona", found("b19", person(boardCount-1, 1)))
	assert.Equal(t, "u42", found("", "u42"), "a list that was not searched may have it")
	assert.NoError(t, names.Err())
}
