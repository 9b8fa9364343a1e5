// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;

namespace Raft.Fuzzing.Tests;

/// <summary>
/// The checked-in fuzzing inputs: <c>Corpus/TARGET/seed-*</c> contains valid and invalid data in the server's formats, and
/// <c>Corpus/TARGET/failed-*</c> contains all inputs that have caused a failure.
/// </summary>
internal static class Corpus
{
    private const string SeedPrefix = "seed-";

    private static readonly string Root = Repository.Find("tests/Integration/Fuzzing/Corpus");

    /// <summary>Returns all inputs of a target, sorted by name.</summary>
    public static IReadOnlyList<(string Name, byte[] Input)> Read(IFuzzTarget target)
    {
        var directory = Path.Combine(Root, target.Name);
        return Directory.Exists(directory)
            ? [.. Directory.EnumerateFiles(directory).Order(StringComparer.Ordinal).Select(
                file => (Path.GetFileName(file), File.ReadAllBytes(file)))]
            : [];
    }

    /// <summary>Adds an input that has caused a failure, and returns the path of its file.</summary>
    public static string AddFailed(IFuzzTarget target, byte[] input) =>
        Write(target, $"failed-{Convert.ToHexStringLower(SHA256.HashData(input))[..12]}", input);

    /// <summary>Regenerates the seed inputs. Use it after a format change.</summary>
    public static void ReplaceSeeds(IFuzzTarget target)
    {
        foreach (var file in Directory.CreateDirectory(Path.Combine(Root, target.Name)).EnumerateFiles(SeedPrefix + "*"))
            file.Delete();
        foreach (var (name, input) in target.CreateSeeds())
            Write(target, SeedPrefix + name, input);
    }

    private static string Write(IFuzzTarget target, string name, byte[] input)
    {
        var path = Path.Combine(Root, target.Name, name);
        File.WriteAllBytes(path, input);
        return path;
    }
}
