package tracker_test

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestParseCard(t *testing.T) {
	for text, want := range map[string]tracker.CardName{
		"octo/hello#12":            {Address: "octo/hello#12"},
		"Octo/Hello.World_2-x#12":  {Address: "octo/hello.world_2-x#12"},
		"#7":                       {Address: "#7"},
		"Hello#12":                 {Address: "#12"},
		"work-7":                   {Number: 7},
		"Work-7":                   {Number: 7},
		"q3-2026-7":                {Number: 7},
		"deadbeef-999999999999999": {Number: 999_999_999_999_999},
		"https://github.com/octo/hello/issues/12":                 {Address: "octo/hello#12", Host: "github.com"},
		"https://GitHub.com/Octo/hello/issues/12#issuecomment-34": {Address: "octo/hello#12", Host: "github.com"},
		"https://github.com/octo/hello/pull/12":                   {Address: "octo/hello#12", Host: "github.com"},
		"http://git.example:8080/octo/hello/issues/12?x=y":        {Address: "octo/hello#12", Host: "git.example:8080"},
	} {
		id, name, ok := tracker.ParseCard(text)
		require.True(t, ok, text)
		require.Empty(t, id, text)
		require.Equal(t, want, name, text)
	}
	for _, id := range []string{
		"4fce6990-eac7-5ee6-b837-378f35225e60", "4fce6990-eac7-5ee6-b837-378935225060", "4fce6990-eac7-5ee6-b837-378935225060@ops~k3f9x2",
		"work", "work-0", "work-07", "-7", "7", "work-" + strings.Repeat("9", 16),
	} {
		got, _, ok := tracker.ParseCard(id)
		require.True(t, ok, id)
		require.Equal(t, id, got)
	}
	for _, text := range []string{
		"", " ", "octo/hello", "octo/hello#", "octo/hello#0", "octo/hello#x", "#0", "a/b/c#12", "octo/hello#12 ", "#", "work 7", "é-7",
		"https://github.com/octo/hello", "https://github.com/octo/hello/pulls/12", "https://github.com/octo/hello/issues/0", "https://github.com/octo/hello/issues/12/x", "ftp://github.com/octo/hello/issues/12",
		"octo/hello#" + strings.Repeat("9", 16),
	} {
		_, _, ok := tracker.ParseCard(text)
		require.False(t, ok, text)
	}
}

type foundCards []tracker.Card

func (f foundCards) CardsNamed(context.Context, string, []tracker.CardName) ([]tracker.Card, error) {
	return f, nil
}

func TestCardIDs_OfAnAddressOnTwoHosts(t *testing.T) {
	on := func(id, host string) tracker.Card {
		return tracker.Card{ID: id, External: &tracker.External{Repo: "octo/hello", Number: 12, URL: "https://" + host + "/octo/hello/issues/12"}}
	}
	cards := foundCards{on("a", "github.com"), on("b", "git.example")}
	_, err := tracker.CardIDs(t.Context(), cards, "acme", "card", []string{"octo/hello#12"})
	require.ErrorContains(t, err, "octo/hello#12 is an issue on github.com and on git.example: use its URL")
	ids, err := tracker.CardIDs(t.Context(), cards, "acme", "card", []string{"https://github.com/octo/hello/issues/12"})
	require.NoError(t, err)
	require.Equal(t, []string{"a"}, ids)
}

// A text names a card by its id or otherwise, and a name that was read means the same when it is read
// again.
func FuzzParseCard(f *testing.F) {
	for _, text := range []string{"octo/hello#12", "https://GitHub.com/Octo/hello/pull/12", "work-7", "01j8~k3f9x2", "2f5b0f8e-9d7e-4f6a-8c11-000000000012", "c1@work~k3f9x2", "http://[::1]/a/b/issues/1"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		id, name, ok := tracker.ParseCard(text)
		if !ok {
			return
		}
		if id != "" {
			require.Equal(t, text, id)
			require.Equal(t, tracker.CardName{}, name)
			return
		}
		require.NotEqual(t, name.Number != 0, name.Address != "")
		if name.Address != "" {
			id, again, ok := tracker.ParseCard(name.Address)
			require.True(t, ok)
			require.Empty(t, id)
			require.Equal(t, name.Address, again.Address)
		}
	})
}
