// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Raft.Server;
using Raft.Server.Calls.Authentication;

namespace Raft.ServerComponents.Tests;

public sealed class SignedTokensTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(256, 6, true)]
    [InlineData(384, 48, false)]
    [InlineData(512, 45, true)]
    public void A_short_secret_gives_standard_signatures_and_a_warning(int bits, int length, bool warns)
    {
        var tokens = Create($"HS{bits}", new string('s', length));
        var parts = tokens.Sign("alice", revision: 1).Split('.');

        var signed = Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}");
        var expected = CryptographicOperations.HmacData(new($"SHA{bits}"), File.ReadAllBytes(_file), signed);
        Assert.Equal((Base64Url.EncodeToString(expected), warns), (parts[2], tokens.Warning is not null));
    }

    [Fact]
    public async Task Reads_a_key_that_follows_a_byte_order_mark_in_a_concatenated_file()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, $"\uFEFFThe key for tokens\r\n\uFEFF{key.ExportPkcs8PrivateKeyPem()}");
            var tokens = new SignedTokens(new("ES256", file, file, TimeSpan.FromHours(1)), TimeProvider.System);

            Assert.Equal("alice", (await tokens.ReadAsync(tokens.Sign("alice", 1)))?.User);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("\r\n")]
    public void Refuses_an_empty_secret(string secret) =>
        Assert.Contains("empty", Assert.Throws<CannotStartException>(() => Create("HS256", secret)).Message, StringComparison.Ordinal);

    private SignedTokens Create(string method, string secret)
    {
        File.WriteAllText(_file, secret);
        return new(new(method, "", _file, TimeSpan.FromMinutes(5)), TimeProvider.System);
    }
}
