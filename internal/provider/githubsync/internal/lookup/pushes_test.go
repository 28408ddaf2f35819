package lookup

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
)

func TestW33_ARunWithAnotherCauseIsNoPush(t *testing.T) {
	t.Parallel()
	opened := time.Date(2026, time.March, 2, 9, 0, 0, 0, time.UTC)
	warned := opened.Add(time.Hour)
	past := &provider.Report{
		Issue:   provider.Issue{Author: provider.Person{Login: "author"}, CreatedAt: opened},
		Actions: []provider.Action{{Kind: provider.Labeled, By: provider.Person{Login: "mona"}, At: warned}},
	}
	explained := func(login string, at time.Time) bool {
		return hasOtherCause(githubapi.PushTrace{By: githubapi.Account{Login: login}, At: at}, past)
	}
	assert.True(t, explained("author", opened.Add(5*time.Second)), "the opening")
	assert.True(t, explained("mona", warned.Add(5*time.Second)), "the label")
	assert.False(t, explained("author", warned.Add(5*time.Second)), "another account")
	assert.False(t, explained("mona", warned.Add(time.Hour)), "long after the label")
	assert.False(t, explained("mona", warned.Add(-time.Minute)), "before the label")
}
