// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Google.Protobuf;
using Raft.Client;
using Raft.Client.Commands;
using Raft.Protocol.Etcd;

namespace Raft.Server.Commands;

/// <summary>The <c>put</c> and <c>get</c> commands, for trying a cluster without etcdctl. They print what etcdctl prints.</summary>
internal sealed class ValueCommands(Func<string, string?> environment, TextWriter output, TextWriter error)
{
    public const string Put = "put";
    public const string Get = "get";

    private readonly Argument<string?> _key = new("KEY");
    private readonly Argument<string> _value = new("VALUE");

    /// <summary>Runs the command and returns its exit code.</summary>
    /// <param name="arguments">The arguments, starting with <see cref="Put"/> or <see cref="Get"/>.</param>
    public Task<int> RunAsync(string[] arguments)
    {
        var isPut = arguments[0] == Put;
        var command = isPut
            ? new Command(Put, "Set a key to a text.") { _key, _value }
            : new Command(Get, "Print a key and its value as text, or nothing if the key does not exist.") { _key };
        command.SetAction(parsed => isPut ? PutAsync(parsed) : GetAsync(parsed));
        return ClientCommand.RunAsync(command, arguments, output, error, _key, _value);
    }

    private async Task PutAsync(ParseResult parsed)
    {
        var request = new PutRequest { Key = ReadKey(parsed), Value = ByteString.CopyFromUtf8(parsed.GetValue(_value)) };
        using var cluster = ConnectionFlags.Read(parsed, environment).Connect();
        await cluster.CallOnceAsync(channel => new KV.KVClient(channel).PutAsync(request, ClusterClient.Options));
        await output.WriteLineAsync("OK");
    }

    private async Task GetAsync(ParseResult parsed)
    {
        var request = new RangeRequest { Key = ReadKey(parsed) };
        using var cluster = ConnectionFlags.Read(parsed, environment).Connect();
        var response = await cluster.CallAsync(channel => new KV.KVClient(channel).RangeAsync(request, ClusterClient.Options));
        foreach (var pair in response.Kvs)
        {
            await output.WriteLineAsync($"{pair.Key.ToStringUtf8()}\n{pair.Value.ToStringUtf8()}");
        }
    }

    private ByteString ReadKey(ParseResult parsed) => ByteString.CopyFromUtf8(parsed.GetValue(_key));
}
