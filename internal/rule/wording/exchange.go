package wording

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// ExchangeResult returns the status and the duration of a request: "404 Not Found after 12 ms".
func ExchangeResult(x *trigger.Exchange) string {
	result := "No response"
	if x.Status != 0 {
		result = strings.TrimSpace(fmt.Sprintf("%d %s", x.Status, http.StatusText(x.Status)))
	}
	return result + " after " + Span(time.Duration(x.TookMS)*time.Millisecond)
}

// ExchangeBodies returns the bodies of a response and of its request, as far as they were recorded.
func ExchangeBodies(x *trigger.Exchange) (bodies []Fact) {
	add := func(name, body string, cut bool) {
		if cut {
			name += " (only its beginning)"
		}
		if body != "" {
			bodies = append(bodies, Fact{Name: name, Text: Indented(body)})
		}
	}
	add("Response", x.Response, x.ResponseCut)
	add("Request", x.Request, x.RequestCut)
	return bodies
}

// Indented returns JSON with indentation. Any other text stays as it is, and so does JSON that is nested very deeply.
func Indented(body string) string {
	const growthMax = 8
	var out bytes.Buffer
	if json.Indent(&out, []byte(body), "", "  ") != nil || out.Len() > growthMax*len(body) {
		return body
	}
	return out.String()
}
