package ui_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

func TestAdminRunsTheSiteWithoutAShell(t *testing.T) {
	onlyLong(t)
	scenarioAlone(t, onPhone, func(p *page) {
		p.openAdmin("")
		p.step("advice", func() { followAdvice(p) })
		p.step("settings", func() { editSettings(p) })
		p.step("certificates", func() { uploadCertificate(p) })
		p.step("backups", func() { setBackupTarget(p) })
		p.step("frontends", func() { inviteFrontEnd(p) })
		p.step("zones", func() { editZone(p) })
	})
}

// chooseFile gives a file to the file field with this name.
func (p *page) chooseFile(field, content string) { p.chooseList(field, "file", content) }

// confirmPassword answers the question that the first dangerous request of a session causes.
func (p *page) confirmPassword() {
	p.click("[autocomplete=current-password]", "")
	p.cdp("Input.insertText", object{"text": p.password})
	p.keys("\r")
	p.gone("[autocomplete=current-password]", "")
}

func followAdvice(p *page) {
	p.click(".findings summary", "")
	p.click(`[data-code="setup.certificate"] a`, "")
	p.see("h1", p.say("Certificates", "Chứng chỉ"))
	if p.phone {
		migration := p.say("Migration", "Di chuyển thư")
		p.click("header button", p.say("Menu", "Trình đơn"))
		p.gone("nav a", migration)
		p.inspect("navigation-groups")
		p.click("nav button", p.say("Import and sync", "Nhập và đồng bộ"))
		p.click("nav a", migration)
		p.see("h1", migration)
	}
}

func selfSigned(t *testing.T, name string) (certificate, key string) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	must(t, err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
}

func uploadCertificate(p *page) {
	const name = "own.example.test"
	defer p.run("certificate", "remove-upload", "--yes")
	certificate, key := selfSigned(p.t, name)
	p.goTo("certificates")
	p.see("td", p.say("Cluster CA", "CA của cụm"))
	p.inspect("certificates")
	p.press("Upload certificate", "Tải chứng chỉ lên")
	p.chooseFile("certificates", certificate)
	p.refused("the private key is missing", "thiếu khóa riêng")
	p.chooseFile("key", key)
	p.refused("clients may reject", "có thể từ chối")
	p.press("Use it anyway", "Vẫn sử dụng")
	p.inspect("certificate-upload")
	p.submit()
	p.see("dd", name)
	for _, node := range p.cluster.Nodes {
		eventually(p.t, node.Name+" to present the upload", func() bool {
			conn, err := tls.Dial("tcp", node.HTTPS, &tls.Config{ServerName: name, InsecureSkipVerify: true})
			must(p.t, err)
			defer conn.Close()
			return conn.ConnectionState().PeerCertificates[0].Subject.CommonName == name
		})
	}
	p.press("Remove certificate", "Xóa chứng chỉ")
	p.submit()
	p.gone("dd", name)
	readACMETerms(p)
}

// readACMETerms goes as far as the terms of a local server. Package renewal tests the orders.
func readACMETerms(p *page) {
	acme := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"newNonce": "%[1]s/n", "newAccount": "%[1]s/a", "newOrder": "%[1]s/o", "meta": {"termsOfService": "%[1]s/terms"}}`, "https://"+r.Host)
	}))
	defer acme.Close()
	p.press("Set up ACME", "Thiết lập ACME")
	p.choose(p.say("ACME server", "Máy chủ ACME"), "")
	p.fill(p.say("Directory URL", "URL directory"), acme.URL)
	p.fill("(PEM)", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: acme.Certificate().Raw})))
	p.inspect("acme")
	p.press("Continue", "Tiếp tục")
	p.see("dialog a", acme.URL+"/terms")
	p.inspect("acme-terms")
	p.press("Cancel", "Hủy")
	p.gone("dialog", "")
}

func setBackupTarget(p *page) {
	backend := s3mem.New()
	must(p.t, backend.CreateBucket("backups"))
	s3 := httptest.NewServer(gofakes3.New(backend).Server())
	defer s3.Close()
	defer p.run("backup", "target", "none")
	p.goTo("backups")
	p.press("Set up backups", "Thiết lập sao lưu")
	p.press("Directory on the nodes", "Thư mục trên các nút")
	p.click("[name=path]", "")
	p.cdp("Input.insertText", object{"text": p.t.TempDir()})
	p.refused("Download the key file first", "Hãy tải tệp khóa xuống")
	p.eval("HTMLAnchorElement.prototype.click = function () { rig.saved = this.download }; 0")
	p.press("Download key file", "Tải tệp khóa xuống")
	p.wait("rig.saved === 'quorumail-backup.key'")
	p.press("I have stored", "Tôi đã cất")
	p.click("dialog [type=submit]", "")
	p.confirmPassword()
	p.see("dialog .error", "backup_dirs")

	p.press("S3-compatible storage", "Kho tương thích S3")
	p.fill(p.say("Bucket URL", "URL của bucket"), s3.URL+"/backups/mail")
	p.fill("Access key", "key")
	p.fill("Secret key", "secret")
	p.press("Test", "Thử")
	p.see("dialog [role=status]", p.say("The test succeeded", "Thử thành công"))
	p.inspect("backup-target")
	p.submit()
	p.see("dd", s3.URL+"/backups/mail")
	p.prints(`"encrypted":true`, "backup", "list", "--json")
	p.see(".setting", "backup.keep_monthly")
	p.inspect("backups")
	p.press("Turn off backups", "Tắt sao lưu")
	p.submit()
	p.see("main button", p.say("Set up backups", "Thiết lập sao lưu"))
}

func inviteFrontEnd(p *page) {
	p.goTo("frontends")
	p.see("main", p.say("There are no front ends", "Chưa có front end nào"))
	p.inspect("frontends")
	p.press("Add front end", "Thêm front end")
	p.submit()
	p.see(".security-secret", "quorumail join ")
	p.submit()
}

func editZone(p *page) {
	zone := fmt.Sprintf("vung%d.test", p.serial)
	p.goTo("zones")
	p.press("Add zone", "Thêm vùng")
	p.fill(p.say("Zone", "Vùng"), zone)
	p.submit()
	defer func() {
		if p.t.Failed() {
			p.run("dns", "zone", "remove", zone, "--yes")
		}
	}()
	p.see("td", "DS")
	p.see(".record-value", "")
	p.inspect("zone")

	value := p.say("Value", "Giá trị")
	p.press("Add record", "Thêm bản ghi")
	p.fill(p.say("Name", "Tên"), "www")
	p.fill(value, "192.0.2.80")
	p.inspect("zone-record")
	p.submit()
	p.rowAction("www."+zone+" A", "Edit", "Sửa")
	p.fill(value, "192.0.2.81")
	p.submit()
	p.see("td", "192.0.2.81")
	p.gone("td", "192.0.2.80")

	p.press("Import zone file", "Nhập tệp vùng")
	p.chooseFile("files", "$ORIGIN "+zone+".\nshop 300 IN A 192.0.2.82\n")
	p.press("Preview", "Xem trước")
	p.see("dialog [role=status]", p.say("Records added: 1", "Số bản ghi thêm: 1"))
	p.submit()
	p.rowAction("www."+zone+" A", "Remove", "Xóa")
	p.submit()
	p.gone("td", "192.0.2.81")
	p.prints("192.0.2.82", "dns", "record", "list", zone)
	p.screenshot("zone-records")

	p.closeToasts()
	p.press("Zone settings", "Cài đặt vùng")
	p.fill(p.say("Contact address", "Địa chỉ liên hệ"), "dns@example.test")
	p.inspect("zone-settings")
	p.submit()
	p.prints("dns@example.test", "dns", "zone", "show", zone, "--json")
	p.press("Remove zone", "Xóa vùng")
	p.fill(zone, zone)
	p.submit()
	p.see("main", p.say("serves no zone", "chưa phục vụ vùng DNS nào"))
}
