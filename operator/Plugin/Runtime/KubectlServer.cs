// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>A running <c>kubectl proxy</c> or <c>kubectl port-forward</c>.</summary>
internal sealed partial class KubectlServer : IDisposable
{
    /// <summary>Ends the child if the plugin is killed. Otherwise, it would keep serving with the caller's credentials.</summary>
    private const string EndWithParent =
        """(while kill -0 $$; do kill -0 $PPID || kill $$; sleep 1; done) </dev/null >/dev/null 2>&1 & exec "$0" "$@" """;

    private readonly Process _process;

    private KubectlServer(Process process) => _process = process;

    /// <summary>The first line of the output, which names the address.</summary>
    public string Banner { get; private set; } = "";

    /// <exception cref="PluginException">The command has ended. The message is that of kubectl.</exception>
    public static async Task<KubectlServer> StartAsync(string program, string[] arguments, CancellationToken stop)
    {
        var start = File.Exists("/bin/sh")
            ? new ProcessStartInfo("/bin/sh", ["-c", EndWithParent, program, .. arguments])
            : new ProcessStartInfo(program, arguments);
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        var server = new KubectlServer(Kubectl.Start(start));
        try
        {
            var (output, lastError) = (server._process.StandardOutput, RelayPromptsAsync(server._process.StandardError));
            server.Banner = await output.ReadLineAsync(CancellationToken.None).AsTask().WaitAsync(stop)
                ?? throw new PluginException(await lastError.WaitAsync(stop) ?? $"kubectl {arguments[0]} has ended");
            _ = output.BaseStream.CopyToAsync(Stream.Null, CancellationToken.None);
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }

    /// <summary>Shows what credential plugins print, such as a login URL. Returns kubectl's last error instead of showing it.</summary>
    private static async Task<string?> RelayPromptsAsync(StreamReader errors)
    {
        var (buffer, lastError) = (new char[16_384], (string?)null);
        while (await errors.ReadAsync(buffer) is > 0 and var count)
        {
            var text = new string(buffer, 0, count);
            if (OwnMessage().Matches(text) is [.., var last])
                lastError = text[(last.Index + last.Length)..].Trim();
            else
                await Console.Error.WriteAsync(text);
        }

        return lastError;
    }

    [GeneratedRegex(@"(?m)^([EWIF]\d{4} [^\]]*\] |error: |Error from server[^:]*: |(?=Unable to connect|The connection to))")]
    private static partial Regex OwnMessage();
}
