package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/history"
	"github.com/quorumail/quorumail/jepsen/nemesis"
	"github.com/quorumail/quorumail/jepsen/s3proxy"
	"github.com/quorumail/quorumail/jepsen/seaweed"
)

const (
	storePlace = "objects"
	tierPrefix = "tier"
)

// fitTier checks --tier, and drops the faults that do not fit it.
func (o *options) fitTier(faults []nemesis.Fault) ([]nemesis.Fault, error) {
	if o.tier && (o.oldBin != "" || o.own.cluster != "") {
		return nil, errors.New("--tier cannot be combined with --old-bin or --cluster")
	}
	fitting := slices.DeleteFunc(slices.Clone(faults), func(f nemesis.Fault) bool { return f.NeedsTier && !o.tier || f.StallsTier && o.tier })
	switch {
	case len(fitting) > 0 || len(faults) == 0:
		return fitting, nil
	case o.tier:
		return nil, fmt.Errorf("the fault %q cannot be combined with --tier", faults[0].Name)
	}
	return nil, fmt.Errorf("the fault %q needs --tier", faults[0].Name)
}

// startObjectStore starts SeaweedFS on this machine's loopback, and a proxy for it in the lab.
func (r *running) startObjectStore(ctx context.Context) error {
	if !r.tier {
		return nil
	}
	if err := r.lab.AddPlace(storePlace); err != nil {
		return err
	}
	store, err := seaweed.Start(ctx, filepath.Join(r.work, "seaweed"))
	if err != nil {
		return err
	}
	l, err := r.lab.Listen(ctx, storePlace, "tcp", net.JoinHostPort(r.lab.Address(storePlace), "8333"))
	if err != nil {
		store.Close()
		return fmt.Errorf("listen for the object store: %w", err)
	}
	r.objects = &nemesis.Tier{Store: store, Proxy: s3proxy.Start(l, store.Endpoint), Packs: tierPrefix + "/packs/"}
	return nil
}

// nodeEnv keeps the nodes from sending their S3 requests to an HTTP proxy that the user has configured.
func (r *running) nodeEnv() []string {
	if !r.tier {
		return r.options.env
	}
	return append([]string{"NO_PROXY=*"}, r.options.env...)
}

func (r *running) switchTierOn(ctx context.Context) error {
	if !r.tier {
		return nil
	}
	location := strings.Join([]string{r.objects.Proxy.Endpoint(), seaweed.Bucket, tierPrefix}, "/")
	return r.cluster.SetTier(ctx, location, seaweed.AccessKey, r.objects.Store.SecretKey)
}

// auditTier has every object read, and records how much mail is tiered.
func (r *running) auditTier(ctx context.Context) error {
	if !r.tier {
		return nil
	}
	if err := r.cluster.VerifyTier(ctx); db.ExitCode(err) == db.ExitRefused {
		r.unhealed(err)
	} else if err != nil {
		return err
	}
	status, err := r.cluster.Tier(ctx)
	if err != nil {
		return err
	}
	if status.State != "on" || status.DamagedObjects > 0 {
		r.unhealed(fmt.Errorf("tier status shows %+v", status))
	}
	text := fmt.Sprintf("tier: %d messages in %d objects; %d reads of packs; steps seen:", status.Messages, status.Objects, r.objects.Proxy.PackReads())
	for _, step := range s3proxy.Steps() {
		text += fmt.Sprintf(" %s %d,", step, r.objects.Proxy.Seen(step))
	}
	text = strings.TrimSuffix(text, ",")
	r.history.Note(history.Note{At: r.history.Now(), Kind: history.Tiered, Index: uint64(status.Messages), Text: text})
	fmt.Fprintln(r.print, text)
	return nil
}

func (r *running) closeObjectStore() error {
	if r.objects == nil {
		return nil
	}
	defer r.objects.Store.Close()
	return r.objects.Proxy.Close()
}
