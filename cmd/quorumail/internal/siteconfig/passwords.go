package siteconfig

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"unicode/utf8"

	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

const maxPasswordBytes = 4096

// readSecret returns the first line of the file that an object's NAME_file names. The diff names the
// file, because its content is sent to the cluster.
func (p *planner) readSecret(c *Change, o *object, name string, check func(string) error) string {
	path := o.text(name + "_file")
	c.Note = "with the " + name + " in " + path
	if !filepath.IsAbs(path) {
		path = filepath.Join(p.Dir, path)
	}
	password, err := readFirstLine(path)
	if err == nil && check != nil {
		err = check(password)
	}
	if err != nil {
		p.reject(o, name+"_file", "%s_file: %s", name, store.ErrorText(err))
	}
	return password
}

func readFirstLine(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	line, err := textfile.Line(bufio.NewReader(f), maxPasswordBytes)
	if err == nil && line == "" {
		err = fmt.Errorf("the first line of %s is empty", path)
	}
	return line, err
}

func (p *planner) checkAccountPassword(password string) error {
	if utf8.RuneCountInString(password) < p.minPasswordLength {
		return fmt.Errorf("the password must have at least %d characters", p.minPasswordLength)
	}
	_, err := sasl.Prepare(password)
	return err
}

// NeedsPasswords reports whether GeneratePasswords must be called before Run.
func (p *Plan) NeedsPasswords() bool { return len(p.needPasswords) > 0 }

// GeneratePasswords gives the new accounts random passwords. It takes the content of the passwords
// file, and returns the content that the caller must save before Run. Saved passwords are reused,
// because an interrupted request may still create its account.
func (p *Plan) GeneratePasswords(saved []byte) ([]byte, error) {
	entries, err := parsePasswords(saved)
	if err != nil {
		return nil, err
	}
	known := map[string]string{}
	for _, e := range entries {
		known[e.Address] = e.Password
	}
	for _, r := range p.needPasswords {
		if r.Password = known[r.Address]; len(r.Password) >= p.minPasswordLength {
			continue
		}
		for r.Password = ""; len(r.Password) < p.minPasswordLength; {
			r.Password += sasl.NewPassword()
		}
		entries = append(entries, listfile.Account{Entry: listfile.Entry{Address: r.Address}, Password: r.Password})
	}
	return []byte(listfile.WritePasswords(entries, ',')), nil
}

// parsePasswords accepts only a file that can be rewritten without losing anything.
func parsePasswords(saved []byte) ([]listfile.Account, error) {
	if len(saved) == 0 {
		return nil, nil
	}
	list, err := listfile.ReadAccounts(saved, "")
	if err != nil || listfile.WritePasswords(list.Entries, ',') != string(saved) {
		return nil, errors.New("the file was edited, or is not a file of generated passwords")
	}
	return list.Entries, nil
}
