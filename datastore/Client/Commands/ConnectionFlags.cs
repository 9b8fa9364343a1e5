// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;

namespace Raft.Client.Commands;

/// <summary>The values of etcdctl's connection flags and variables. Mistakes throw FormatException.</summary>
/// <param name="User">Null without a password login.</param>
public sealed record ConnectionFlags(IReadOnlyList<Uri> Urls, ClientCertificates Certificates, (string Name, string Password)? User)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    public static IEnumerable<Option> All => ConnectionOptions.Etcdctl.All;

    /// <summary>Whether the endpoints were given, and are not the default.</summary>
    public bool HasEndpoints { get; internal init; }

    /// <inheritdoc cref="PasswordLogin.IsTrimmed"/>
    public bool IsLoginTrimmed { get; init; }

    public static ConnectionFlags Read(ParseResult parsed, Func<string, string?> environment) =>
        ConnectionOptions.Etcdctl.Read(parsed, environment);

    public ClusterClient Connect()
    {
        var login = User is { } user ? new PasswordLogin(() => user) { IsTrimmed = IsLoginTrimmed } : null;
        var member = new MemberChannel(Urls[0]) { ReadTls = Certificates.Read, Login = login, ConnectTimeout = ConnectTimeout };
        return new([.. Urls.Select(url => member with { Url = url })]);
    }
}
