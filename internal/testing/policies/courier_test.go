package policies

import (
	"bytes"
	"io"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

const (
	// transit is the least time that a webhook takes, and latest the most that a step adds.
	transit = 20 * time.Millisecond
	latest  = 10 * time.Second
	// apart is how much later than the other a piece's webhook is, if the two are split or reversed.
	apart = 1500 * time.Millisecond
	// redelivery is the time until a webhook is repeated.
	redelivery = 25 * time.Second
)

// courier takes the webhooks of a stand-in, and delivers them late.
type courier struct {
	t       *testing.T
	client  *http.Client
	sending sync.WaitGroup

	mu sync.Mutex
	// delays has an entry for each copy of the next webhooks.
	delays []time.Duration
}

// delaysOf returns the delays for the webhook of a step's nth piece.
func delaysOf(s step, n int) []time.Duration {
	switch {
	case s.mishap == repeated:
		return []time.Duration{s.late, s.late + redelivery}
	case s.mishap == split && n > 0, s.mishap == reversed && n == 0:
		return []time.Duration{s.late + apart}
	}
	return []time.Duration{s.late}
}

func (c *courier) delay(delays ...time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.delays = delays
}

func (c *courier) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	c.take(r.Header, body)
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

func (c *courier) take(header http.Header, body []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, delay := range c.delays {
		c.sending.Go(func() {
			select {
			case <-time.After(transit + delay):
				c.deliver(header.Clone(), body)
			case <-c.t.Context().Done():
			}
		})
	}
}

func (c *courier) deliver(header http.Header, body []byte) {
	request, _ := http.NewRequest(http.MethodPost, virtualURL+hookPath, bytes.NewReader(body))
	request.Header = header
	response, err := c.client.Do(request)
	if assert.NoError(c.t, err) {
		text, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		assert.Less(c.t, response.StatusCode, 300, "%s", text)
	}
}
