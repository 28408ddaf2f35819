package message_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/rule/message"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestNamesAreBounded(t *testing.T) {
	t.Parallel()
	var body trigger.LaunchBody
	body.Event.Kind = tracker.KindLabeled
	body.Event.After = &tracker.Snapshot{}
	for i := range 1000 {
		body.Event.After.Labels = append(body.Event.After.Labels, fmt.Sprint(i, strings.Repeat("x", 200)))
	}
	added := body.Event.After.Labels[999]
	body.Event.Added = []string{added}

	labels := message.NamesIn(&body, &trigger.Subscription{}, nil).Labels
	size := 0
	for id, name := range labels {
		size += len(id) + len(name)
	}
	assert.LessOrEqual(t, size, 64<<10)
	assert.Greater(t, size, 63<<10)
	assert.Contains(t, labels, added)
}
