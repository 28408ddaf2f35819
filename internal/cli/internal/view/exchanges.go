package view

import (
	"fmt"
	"io"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ShowExchanges prints recorded requests and their responses. It does not repeat a body that equals the previous one.
func ShowExchanges(w io.Writer, exchanges ...trigger.Exchange) error {
	var out strings.Builder
	previous := map[string]string{}
	for i := range exchanges {
		x := &exchanges[i]
		fmt.Fprintf(&out, "\n%s %s, %s: %s\n", x.Method, x.URL, wording.Ago(x.At), wording.ExchangeResult(x))
		for _, body := range wording.ExchangeBodies(x) {
			if previous[body.Name] == body.Text {
				fmt.Fprintf(&out, "  %s: as above\n", body.Name)
				continue
			}
			previous[body.Name] = body.Text
			fmt.Fprintf(&out, "  %s:\n    %s\n", body.Name, strings.ReplaceAll(strings.TrimSpace(body.Text), "\n", "\n    "))
		}
	}
	_, err := io.WriteString(w, output.PlainLines(out.String()))
	return err
}
