package spamd

import (
	"context"
	"fmt"
)

// Learn teaches spamd that a message is spam, or is not. It takes back by itself what it has learned of that message before.
func (c *Client) Learn(ctx context.Context, spam bool, message []byte) error {
	class := "ham"
	if spam {
		class = "spam"
	}
	if _, _, err := c.ask(ctx, "TELL", []string{"Message-class: " + class, "Set: local"}, message); err != nil {
		return fmt.Errorf("train spamd (it must run with --allow-tell): %w", err)
	}
	return nil
}
