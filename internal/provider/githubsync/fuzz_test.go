package githubsync

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Whatever a delivery says, the card fits into a store, and a second copy changes nothing.
func FuzzParseAndMerge(f *testing.F) {
	payloads, err := Payloads()
	require.NoError(f, err)
	for _, p := range append(payloads, realPayloads(f)...) {
		f.Add(p.Body)
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		d, err := ParseIssue(body)
		if err != nil {
			return
		}
		card, event, err := Merge(mapping, "x", d)(nil, now)
		require.NoError(t, err)
		require.Equal(t, d.Gone(), card == nil)
		if card == nil {
			return
		}
		require.NoError(t, card.Validate())
		if event != nil {
			require.NoError(t, event.Validate())
		}
		card.Rev++
		card.TrackLabels(now)
		_, event, err = Merge(mapping, "x", d)(card.Clone(), now)
		require.NoError(t, err)
		require.Nil(t, event)
	})
}

// Deliveries about projects, checks, workflows and reviews are refused, or end in a card and an event
// that fit into a store.
func FuzzOtherDeliveries(f *testing.F) {
	const sender = `"sender":{"id":1,"login":"mona","type":"User"},"repository":{"id":7,"full_name":"octo/hello","html_url":"https://github.com/octo/hello"}`
	const pulls = `"pull_requests":[{"number":2,"base":{"repo":{"id":7}}}]`
	for _, body := range []string{
		`{"action":"edited","projects_v2_item":{"node_id":"PVTI_1","project_node_id":"PVT_1","content_node_id":"I_1","content_type":"Issue","updated_at":"2026-01-01T00:00:00Z"},"changes":{"field_value":{"field_node_id":"F","field_type":"single_select","from":null,"to":{"id":"a","name":"Done"}}},` + sender + `}`,
		`{"action":"archived","projects_v2_item":{"node_id":"PVTI_1","project_node_id":"PVT_1","content_node_id":"I_1","content_type":"Issue","updated_at":"2026-01-01T00:00:00Z"},` + sender + `}`,
		`{"action":"completed","check_run":{"id":5,"name":"build","conclusion":"failure","html_url":"https://github.com/octo/hello/runs/5","completed_at":"2026-01-01T00:00:00Z","app":{"id":3},` + pulls + `},` + sender + `}`,
		`{"action":"completed","workflow_run":{"id":5,"run_attempt":1,"name":"CI","path":".github/workflows/ci.yml","conclusion":"success","html_url":"https://github.com/octo/hello/actions/runs/5",` + pulls + `},` + sender + `}`,
		`{"action":"submitted","review":{"id":5,"state":"APPROVED","html_url":"https://github.com/octo/hello/pull/2","author_association":"OWNER"},"pull_request":{"number":2,"base":{"repo":{"id":7}}},` + sender + `}`,
		`{"hook":{"events":["issues"]},"organization":{"login":"octo"}}`,
	} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		if n, err := ParseNotice(body); err == nil {
			require.LessOrEqual(t, len(n.CardIDs("acme")), tracker.LabelsMax+1)
			for _, text := range []string{n.Name, n.Result, n.URL} {
				require.LessOrEqual(t, len(text), tracker.LabelMaxBytes)
				require.True(t, utf8.ValidString(text))
				require.False(t, strings.ContainsAny(text, "\x00\x1b\r\n"))
			}
			require.NoError(t, (&tracker.BoardEvent{Actor: n.Actor("h")}).Validate())
		}
		d, err := ParseItem(body)
		if err != nil {
			return
		}
		item := &githubapi.Item{Repository: "octo/hello", RepositoryID: 7, Number: 1, StatusID: "a", UpdatedAt: now}
		_, event, err := Merge(mapping, "x", d.For(item, "https://github.com"))(&tracker.Card{BoardID: "b", ColumnID: "open", Title: "t"}, now)
		require.NoError(t, err)
		if event != nil {
			require.NoError(t, event.Validate())
		}
	})
}

// A body has one signature for each secret.
func FuzzSigned(f *testing.F) {
	f.Add([]byte("It's a Secret to Everybody"), []byte("Hello, World!"), "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17")
	f.Add([]byte("a"), []byte("b"), "sha256=")
	f.Add([]byte{}, []byte{}, "sha1=0000000000000000000000000000000000000000")
	f.Fuzz(func(t *testing.T, secret, body []byte, signature string) {
		signed := func(secret, body []byte, signature string) bool {
			h := newHash(secret)
			h.Write(body)
			return Signed(h, signature)
		}
		right := Sign(secret, body)
		require.True(t, signed(secret, body, right))
		require.Equal(t, signature == right, signed(secret, body, signature))
		require.False(t, signed(secret, append(body, 0), right))
		require.False(t, signed(append([]byte("x"), secret...), body, right))
	})
}
