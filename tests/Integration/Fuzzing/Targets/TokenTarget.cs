// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.InMemory;
using Raft.KeyValue.Auth;
using Raft.Protocol.V1;
using Raft.Server.Calls.Authentication;
using Raft.Server.Settings;
using Raft.Serving;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>Fuzzes authentication tokens. The first byte selects a signed or a random token.</summary>
internal sealed class TokenTarget : IFuzzTarget
{
    private const long NowMs = 1_750_000_000_000;
    private const string Random = "abcdefghijklmnopqrstuvwxyzABCDEF";

    /// <summary>The signing secret. It is fixed, so that the tokens in the corpus remain valid.</summary>
    private static readonly string Secret = new('s', 64);

    private static readonly AuthIdentity[] Users =
        [new() { User = "alice", AuthRevision = 7 }, new() { User = "bob", AuthRevision = long.MaxValue }];

    private readonly Lazy<SignedTokens> _signed = new(CreateSignedTokens);
    private readonly Lazy<ConcurrentStore> _store = new(CreateStore);

    public string Name => "token";

    public long AllocationBytesMax => 32 << 20;

    public IEnumerable<(string Name, byte[] Input)> CreateSeeds()
    {
        foreach (var identity in Users)
        {
            var token = _signed.Value.Sign(identity.User, identity.AuthRevision);
            yield return ($"signed-{identity.User}", [0, .. Encoding.ASCII.GetBytes(token)]);
        }

        // A token without a signature.
        var none = Base64("""{"alg":"none","typ":"JWT"}""") + "." + Base64("""{"username":"root","revision":1}""") + ".";
        yield return ("unsigned", [0, .. Encoding.ASCII.GetBytes(none)]);
        yield return ("encrypted", [0, .. Encoding.ASCII.GetBytes(Base64("""{"alg":"dir","enc":"A128CBC-HS256"}""") + "..AAAA.AAAA.AAAA")]);
        yield return ("random", [1, .. Encoding.ASCII.GetBytes(Random)]);
    }

    public string Run(byte[] input)
    {
        var token = Encoding.Latin1.GetString(input.AsSpan(Math.Min(1, input.Length)));
        return (input.Length > 0 ? input[0] % 2 : 0) == 0 ? ReadSigned(_signed.Value, token) : ReadRandom(_store.Value, token);
    }

    private static string ReadSigned(SignedTokens tokens, string token) => tokens.ReadAsync(token).GetAwaiter().GetResult() switch
    {
        null => "rejected (signed)",
        var identity when Users.Contains(identity) => "accepted",
        var identity => throw new FuzzFindingException($"a token that was never issued identifies {identity}"),
    };

    private static string ReadRandom(ConcurrentStore store, string token) => store.Tokens.FindUser(token, TimeSpan.MaxValue) switch
    {
        null => "rejected (random)",
        "root" when token == Random => "accepted",
        var user => throw new FuzzFindingException($"a token that was never issued identifies {user}"),
    };

    private static SignedTokens CreateSignedTokens()
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, Secret);
            return new SignedTokens(new TokenSettings("HS256", "", file, TimeSpan.FromDays(36_500)), TimeProvider.System);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static ConcurrentStore CreateStore()
    {
        var store = new ConcurrentStore(new InMemoryOrderedStore());
        var transaction = store.Begin();
        transaction.Apply(new() { AuthUserAdd = new() { Name = AuthState.Root, Options = new() { NoPassword = true } } });
        transaction.Apply(new() { AuthUserGrantRole = new() { User = AuthState.Root, Role = AuthState.Root } });
        transaction.Apply(new() { AuthEnable = new() });
        transaction.Apply(
            new()
            {
                GrantToken = new() { User = AuthState.Root, TokenHash = TokenTable.HashOf(Random), AuthRevision = 3 },
                TimeUnixMs = NowMs,
            });
        store.Commit(transaction);
        return store;
    }

    private static string Base64(string text) =>
        Convert.ToBase64String(Encoding.ASCII.GetBytes(text)).TrimEnd('=').Replace('+', '-').Replace('/', '_');
}
