package health

// Versions are those of the commands in the log. The zero value is that of a cluster with nothing to upgrade.
type Versions struct {
	Cluster uint32 // in force
	All     uint32 // the newest that every member can read
	Some    uint32 // the newest that any can
}

// outboundVersion brought the queues.
const outboundVersion = 2

// WaitingFeatures is what this program can do, but not in a cluster of that version; nothing for 0, which stands for one that is not known.
func WaitingFeatures(version uint32) []Text {
	out := []Text{}
	for _, f := range []struct {
		since uint32
		what  Text
	}{
		{outboundVersion, Text{"mail to other sites", "gửi thư ra ngoài"}},
		{3, Text{"sending in another's name", "gửi thư thay người khác"}},
		{5, Text{"POP3, shared mailboxes, importing mail", "POP3, hộp thư dùng chung, nhập thư"}},
		{6, Text{"quarantine, teaching the spam filter", "cách ly thư, dạy bộ lọc thư rác"}},
		{7, Text{"the web pages, JMAP, people's own rules", "các trang web, JMAP, quy tắc riêng của người dùng"}},
		{8, Text{"undelete, accounts from LDAP, imported password hashes, rotating the CA", "khôi phục thư đã xóa, tài khoản từ LDAP, nhập mã băm mật khẩu, đổi khóa CA"}},
		{9, Text{"limits on storage outside the quota, stricter rules for shares, holds and removed accounts",
			"giới hạn dung lượng ngoài hạn mức, quy tắc chặt hơn về chia sẻ, thư bị giữ và tài khoản đã xóa"}},
	} {
		if version != 0 && version < f.since {
			out = append(out, f.what)
		}
	}
	return out
}

func (f Facts) unfinishedUpgrade() []Finding {
	v := f.Versions
	if v.Cluster >= v.Some {
		return nil
	}
	found := Finding{Code: "upgrade.unfinished", Severity: Warning,
		Problem: Text{"the upgrade is not finished, so each node can still go back", "việc nâng cấp chưa hoàn tất nên từng máy vẫn có thể quay về bản cũ"},
		Remedy:  Text{"every node has the new program; if it is to stay: `quorumail upgrade finish`", "mọi máy đã có chương trình mới; nếu muốn giữ bản này: `quorumail upgrade finish`"}}
	joint := Text{"; until then these do not work: ", "; trong lúc đó chưa dùng được: "}
	for _, feature := range WaitingFeatures(v.Cluster) {
		found.Problem, joint = Textf("%s%s%s", "%s%s%s", found.Problem, joint, feature), Text{", ", ", "}
	}
	if v.All < v.Some {
		found.Remedy = Text{"give the new program to the nodes that `quorumail upgrade check` names, then: `quorumail upgrade finish`",
			"hãy cài chương trình mới cho các máy mà `quorumail upgrade check` nêu tên, rồi chạy: `quorumail upgrade finish`"}
	}
	if v.Cluster < outboundVersion {
		found.Severity = Critical
	}
	return []Finding{found}
}
