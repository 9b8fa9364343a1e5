// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Processes;

namespace Raft.Surroundings.Tests.Trials;

/// <summary>The certificates of a trial. Those of clients name no user, because etcd's JSON gateway would refuse them.</summary>
internal sealed class Certificates
{
    public const string Member = "member";

    private readonly TestAuthority _authority = new("surroundings");
    private readonly string _folder;
    private int _revocationLists;

    public Certificates(string folder)
    {
        _folder = folder;
        File.WriteAllText($"{folder}/ca.crt", _authority.Certificate.ExportCertificatePem());
        IssueForMembers();
        IssueForClient("client");
    }

    public IEnumerable<string> ServerFlags =>
        from prefix in (string[])["--", "--peer-"]
        from flag in (string[])
        [
            $"cert-file={_folder}/{Member}.crt", $"key-file={_folder}/{Member}.key", $"trusted-ca-file={_folder}/ca.crt",
            "client-cert-auth",
        ]
        select prefix + flag;

    public string RevocationList => $"{_folder}/revoked.crl";

    public void IssueForMembers(params string[] hostNames) =>
        _authority.IssueFor(_folder, Member, [TrialScene.ClientAddress, .. hostNames]);

    public void IssueForClient(string name) => _authority.IssueAnonymous(_folder, name);

    public X509Certificate2 Load(string name) => X509CertificateLoader.LoadCertificateFromFile($"{_folder}/{name}.crt");

    /// <summary>Replaces the revocation list.</summary>
    public void Revoke(params X509Certificate2[] certificates)
    {
        var list = new CertificateRevocationListBuilder();
        foreach (var certificate in certificates)
            list.AddEntry(certificate);
        _revocationLists++;
        var bytes = list.Build(_authority.Certificate, _revocationLists, DateTimeOffset.UtcNow.AddHours(1), HashAlgorithmName.SHA256);
        File.WriteAllBytes($"{RevocationList}.new", bytes);
        File.Move($"{RevocationList}.new", RevocationList, overwrite: true);
    }
}
