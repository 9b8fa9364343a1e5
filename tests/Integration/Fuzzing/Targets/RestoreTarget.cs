// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Raft.Backup;
using Raft.Node.Ports;
using Raft.Storage.Ordered;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>
/// Fuzzes backup files, which are unpacked into a real staging directory. The first byte selects the mode: verify the SHA-256 hash, skip
/// the verification, or recompute the hash first.
/// </summary>
internal sealed class RestoreTarget : IFuzzTarget
{
    public string Name => "restore";

    public long AllocationBytesMax => 32 << 20;

    public IEnumerable<(string Name, byte[] Input)> CreateSeeds()
    {
        var complete = Write([("000008.sst", 700), .. SampleStore.Files.Select(file => (file.Key, (long)file.Value.Length)), ("empty", 0)]);
        for (byte mode = 0; mode < 3; mode++)
            yield return ($"complete-{mode}", [mode, .. complete]);
        yield return ("without-end", [1, .. complete[..^600]]);
        yield return ("outside", [2, .. Write(("../outside", 4))]);
        yield return ("absolute", [2, .. Write(("/tmp/outside", 4))]);
        yield return ("directory", [2, .. Write(("directory/file", 4))]);
    }

    public string Run(byte[] input)
    {
        var outer = Directory.CreateTempSubdirectory("raft-fuzzing-");
        try
        {
            var file = Path.Combine(outer.FullName, "snapshot");
            var mode = input.Length > 0 ? input[0] % 3 : 0;
            var content = input[Math.Min(1, input.Length)..];
            File.WriteAllBytes(file, mode == 2 ? CorrectHash(content) : content);
            var outcome = Unpack(file, Path.Combine(outer.FullName, "staging"), skipHashCheck: mode == 1);
            return outer.EnumerateFileSystemInfos().All(static entry => entry.Name == "snapshot")
                ? outcome
                : throw new FuzzFindingException("a backup left files behind, or wrote files outside its directory");
        }
        finally
        {
            outer.Delete(recursive: true);
        }
    }

    private static string Unpack(string file, string staging, bool skipHashCheck)
    {
        try
        {
            UnpackAsync(file, staging, skipHashCheck).GetAwaiter().GetResult();
            return "accepted";
        }
        catch (SnapshotException)
        {
            return "rejected";
        }
    }

    private static async Task UnpackAsync(string file, string staging, bool skipHashCheck)
    {
        using var snapshot = await SnapshotFile.OpenAsync(file, skipHashCheck);
        using var received = new StagedSnapshot(staging);
        await snapshot.UnpackAsync(received);
    }

    private static byte[] CorrectHash(byte[] content)
    {
        var archive = content[..(content.Length / 512 * 512)];
        return [.. archive, .. SHA256.HashData(archive)];
    }

    private static byte[] Write(params (string Path, long LengthBytes)[] files)
    {
        using var written = new MemoryStream();
        SnapshotWriter.WriteAsync(new Files(files), (chunk, _) => written.WriteAsync(chunk).AsTask()).GetAwaiter().GetResult();
        return written.ToArray();
    }

    /// <summary>A snapshot whose files contain random data, apart from those of the sample store.</summary>
    private sealed class Files((string Path, long LengthBytes)[] files) : IStateSnapshot
    {
        IReadOnlyList<(string Path, long LengthBytes)> IStateSnapshot.Files => files;

        public Task VerifyAsync() => Task.CompletedTask;

        public Stream OpenFile(string path)
        {
            if (SampleStore.Files.TryGetValue(path, out var intact))
                return new MemoryStream(intact);

            var content = new byte[files.Single(file => file.Path == path).LengthBytes];
            new Random(content.Length).NextBytes(content);
            return new MemoryStream(content);
        }

        public void Dispose()
        {
        }
    }
}
