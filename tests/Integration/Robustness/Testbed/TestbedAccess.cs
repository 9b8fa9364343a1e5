// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>The certificates and the users of a cluster with TLS.</summary>
internal sealed class TestbedAccess
{
    public const string Administrator = "root";
    public const string Client = "app";

    /// <summary>A user whose program never closes anything.</summary>
    public const string Careless = "careless";

    /// <summary>A user who logs in with a password.</summary>
    public const string Gateway = "gateway", GatewayPassword = "secret";

    private readonly string _folder;

    public TestbedAccess(string folder, string[] addresses)
    {
        _folder = folder;

        // The certificates stay valid during the largest clock jump.
        using var authority = new TestAuthority("robustness", validity: TimeSpan.FromDays(60));
        File.WriteAllText(AuthorityFile, authority.Certificate.ExportCertificatePem());
        authority.IssueFor(folder, "member", addresses);
        authority.Issue(folder, Administrator);
        authority.Issue(folder, Client);
        authority.Issue(folder, Careless);
    }

    public IEnumerable<string> ServerFlags =>
        from prefix in (string[])["--", "--peer-"]
        from flag in (string[])
            [$"cert-file={_folder}/member.crt", $"key-file={_folder}/member.key", $"trusted-ca-file={AuthorityFile}", "client-cert-auth"]
        select prefix + flag;

    public IEnumerable<string> GoClientFlags =>
        [$"-cacert={AuthorityFile}", $"-cert={_folder}/{Client}.crt", $"-key={_folder}/{Client}.key"];

    private string AuthorityFile => $"{_folder}/ca.crt";

    public SslClientAuthenticationOptions OptionsFor(string user) => new()
    {
        ClientCertificates = [X509Certificate2.CreateFromPemFile($"{_folder}/{user}.crt", $"{_folder}/{user}.key")],
        CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(AuthorityFile) },
            RevocationMode = X509RevocationMode.NoCheck,
        },
    };

    /// <summary>Creates the users, lets the clients use all keys, and enables authentication.</summary>
    public static async Task EnableUsersAsync(TestbedCluster cluster)
    {
        var all = ByteString.CopyFrom(0);
        foreach (var name in (string[])[Administrator, Client])
        {
            await CallAsync(auth => auth.UserAddAsync(new() { Name = name, Options = new() { NoPassword = true } }));
            await CallAsync(auth => auth.RoleAddAsync(new() { Name = name }));
            await CallAsync(auth => auth.UserGrantRoleAsync(new() { User = name, Role = name }));
        }

        await CallAsync(auth => auth.UserAddAsync(new() { Name = Careless, Options = new() { NoPassword = true } }));
        await CallAsync(auth => auth.UserGrantRoleAsync(new() { User = Careless, Role = Client }));
        await CallAsync(auth => auth.UserAddAsync(new() { Name = Gateway, Password = GatewayPassword }));
        await CallAsync(auth => auth.UserGrantRoleAsync(new() { User = Gateway, Role = Client }));
        await CallAsync(auth => auth.RoleGrantPermissionAsync(
            new() { Name = Client, Perm = new() { PermType = Permission.Types.Type.Readwrite, Key = all, RangeEnd = all } }));
        await CallAsync(auth => auth.AuthEnableAsync(new()));

        Task CallAsync<T>(Func<Auth.AuthClient, AsyncUnaryCall<T>> call) =>
            cluster.CallAnyMemberAsync(ActiveTimeout.OfSeconds(60), member => call(member.Auth).ResponseAsync);
    }
}
