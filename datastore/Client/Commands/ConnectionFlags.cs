// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text;

namespace Raft.Client.Commands;

/// <summary>The values of etcdctl's connection flags and variables. Mistakes throw FormatException.</summary>
/// <param name="User">Null without a password login.</param>
public sealed record ConnectionFlags(IReadOnlyList<Uri> Urls, ClientCertificates Certificates, (string Name, string Password)? User)
{
    private static readonly Option<string> Endpoints = Flag("endpoints", "Comma-separated client URLs. Default: 127.0.0.1:2379.");
    private static readonly Option<string> Authority = Flag("cacert", "File with the CA certificates of the members.");
    private static readonly Option<string> Certificate = Flag("cert", "File with the client certificate.");
    private static readonly Option<string> Key = Flag("key", "File with the key of the client certificate.");
    private static readonly Option<string> UserName = Flag("user", "NAME or NAME:PASSWORD. A terminal asks for a missing password.");
    private static readonly Option<string> Password = Flag("password", "The user's password.");

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    public static IEnumerable<Option> All => [Endpoints, Authority, Certificate, Key, UserName, Password];

    /// <summary>Whether the endpoints were given, and are not the default.</summary>
    public bool HasEndpoints { get; private init; }

    /// <summary>Also reads the certificates once, so that a mistake in them is not reported as a failed connection.</summary>
    public static ConnectionFlags Read(ParseResult parsed, Func<string, string?> environment)
    {
        var certificates = new ClientCertificates(Get(Authority), Get(Certificate), Get(Key));
        certificates.Read();
        var scheme = (certificates.AuthorityFile ?? certificates.CertificateFile) is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps;
        var urls =
            from text in (Get(Endpoints) ?? "127.0.0.1:2379").Split(',', StringSplitOptions.TrimEntries)
            select MemberChannel.ParseUrl(text.Contains("://", StringComparison.Ordinal) ? text : $"{scheme}://{text}")
                ?? throw new FormatException($"invalid endpoint '{text}': expected HOST:PORT, or an http or https URL");
        (string, string)? user = (Get(UserName), Get(Password)) switch
        {
            (null, _) => null,
            ({ } name, { } password) => (name, password),
            ({ } both, _) when both.Split(':', 2) is [var name, var password] => (name, password),
            ({ } name, _) => (name, AskForPassword()),
        };
        return new([.. urls], certificates, user) { HasEndpoints = Get(Endpoints) is not null };

        string? Get(Option<string> flag) =>
            (parsed.GetValue(flag) ?? environment($"ETCDCTL_{flag.Name[2..].ToUpperInvariant()}")) is [_, ..] text ? text : null;
    }

    public ClusterClient Connect()
    {
        var login = User is { } user ? new PasswordLogin(() => user) : null;
        var member = new MemberChannel(Urls[0]) { ReadTls = Certificates.Read, Login = login, ConnectTimeout = ConnectTimeout };
        return new([.. Urls.Select(url => member with { Url = url })]);
    }

    private static Option<string> Flag(string name, string description) =>
        new($"--{name}") { Description = $"{description} Variable: ETCDCTL_{name.ToUpperInvariant()}.", Recursive = true };

    private static string AskForPassword()
    {
        if (Console.IsInputRedirected || Console.IsErrorRedirected)
            throw new FormatException("--user needs a password: use NAME:PASSWORD, --password or ETCDCTL_PASSWORD");

        Console.Error.Write("Password: ");
        var typed = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace)
                typed.Length = Math.Max(0, typed.Length - 1);
            else
                typed.Append(key.KeyChar);
        }

        Console.Error.WriteLine();
        return typed.ToString();
    }
}
