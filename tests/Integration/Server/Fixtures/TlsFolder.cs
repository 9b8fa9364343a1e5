// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography.X509Certificates;

namespace Raft.Server.Tests.Fixtures;

/// <summary>A directory of test certificates issued by one CA, with helpers for the server flags and clients that use them.</summary>
internal sealed class TlsFolder : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");

    public TlsFolder()
    {
        File.WriteAllText(AuthorityFile, Authority.Certificate.ExportCertificatePem());
        Authority.Issue(_folder.FullName, "server");
    }

    public TestAuthority Authority { get; } = new("test authority");

    public string AuthorityFile => GetPath("ca.crt");

    /// <summary>
    /// Flags for TLS on the client and peer URLs without client certificates. All members share the "server" certificate.
    /// </summary>
    public string[] Options =>
    [
        $"--cert-file={GetPath("server.crt")}", $"--key-file={GetPath("server.key")}",
        $"--peer-cert-file={GetPath("server.crt")}", $"--peer-key-file={GetPath("server.key")}", $"--peer-trusted-ca-file={AuthorityFile}",
    ];

    public string GetPath(string file) => Path.Combine(_folder.FullName, file);

    /// <summary>Returns the CA certificate if the test uses TLS.</summary>
    public X509Certificate2? AuthorityIf(bool isTls) => isTls ? Authority.Certificate : null;

    /// <summary>Starts a cluster with or without TLS, for tests that must pass in both cases.</summary>
    public Task<LocalCluster> StartAsync(int size, bool isTls) => LocalCluster.StartAsync(size, isTls ? Options : []);

    public void Dispose()
    {
        Authority.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Creates a policy that trusts only the given CA.</summary>
    public static X509ChainPolicy Trust(TestAuthority authority)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.Add(authority.Certificate);
        return policy;
    }
}
