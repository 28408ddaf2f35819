package runner

import (
	"bytes"
	"fmt"
	"io"
	"time"
)

// cardTerminal begins each line with the time and a card's name. Each write must be whole lines.
type cardTerminal struct {
	out  io.Writer
	name string
}

func (t cardTerminal) Write(data []byte) (int, error) {
	for line := range bytes.Lines(data) {
		if _, err := fmt.Fprintf(t.out, "%s %s: %s", time.Now().Format(time.TimeOnly), t.name, line); err != nil {
			return 0, err
		}
	}
	return len(data), nil
}
